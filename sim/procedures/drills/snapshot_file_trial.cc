// Whole snapshot files. A writer that is saved and restored gives the same bytes, and refuses a
// record that is out of place. The reader and the verifier accept exactly the files that hold a
// graph, with any amount of memory, and pass on every error of their ports.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/snapshot/snapshot_chain.h"
#include "core/snapshot/snapshot_record_text.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/snapshot/verify.h"
#include "core/storage/element_keys.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"

namespace graphdb::sim {
namespace {

// The ports of a ReferenceCheck.
class VerifierPorts final : public env::ScratchFile, public snapshot::SnapshotSink {
 public:
  absl::StatusOr<uint64_t> Append(absl::string_view bytes) override {
    GRAPHDB_RETURN_IF_ERROR(scratch_failure.Next());
    return scratch_.Append(bytes);
  }
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override {
    GRAPHDB_RETURN_IF_ERROR(scratch_failure.Next());
    return scratch_.Read(offset, bytes);
  }
  absl::Status OnHeader(const snapshot::SnapshotHeader&) override { return Note('h'); }
  absl::Status OnRecord(const snapshot::SnapshotRecord&) override { return Note('r'); }
  absl::Status OnEnd(const snapshot::SnapshotSummary&) override { return Note('e'); }

  SingleFailure scratch_failure;
  SingleFailure sink_failure;
  std::string calls;  // a letter for each call of the sink

 private:
  absl::Status Note(char call) {
    calls.push_back(call);
    return sink_failure.Next();
  }

  env::MemoryScratchFile scratch_;
};

class SnapshotFileTrial : public PartTrial {
 public:
  explicit SnapshotFileTrial(Random& rng) : PartTrial("file-format", rng) {
    header_.cluster = header_.snapshot_id = std::string(32, 'a');
    header_.to_seq = kAt;
    header_.id_bound = Pick<uint64_t>({0, 5'000, storage::kPlainIdLimit});
  }

  void Run() {
    DrawGraph();
    const std::string file = Write();
    SetInput(file);
    CheckReading(file);
    if (is_graph_) CheckMisplacedLine(file);
    CheckMisplacedRecord();
    for (int i = 0; i < 4; ++i) CheckChain();
    if (rng_.Chance(1, 16)) CheckHub();
    if (rng_.Chance(1, 40)) CheckFullBlock();
  }

 private:
  static constexpr Timestamp kAt{5};
  // No allocator continues above it.
  static constexpr uint64_t kChosenId = storage::kPlainIdLimit - 2;

  static std::string EdgeKey(uint64_t id, uint64_t start, uint64_t end) {
    return storage::OutKey({RelationshipId(id), "R", ElementId(start), ElementId(end), {}});
  }

  snapshot::SnapshotRecord RecordOf(const std::string& key) const {
    const bool is_node = storage::TagOfKey(key) == storage::Tag::kNode;
    return {key, kAt, is_node ? node_record_ : edge_record_};
  }

  uint64_t DrawId() {
    if (rng_.Chance(1, 30)) return kChosenId;
    const uint64_t word = rng_.Below(12);
    return 1 + 64 * word + rng_.Below(3);
  }

  void DrawGraph() {
    std::vector<uint64_t> nodes;
    std::set<std::string> node_keys;
    std::map<std::string, uint64_t> edges;
    for (int64_t left = rng_.Between(1, 6); left > 0; --left) {
      node_keys.insert(storage::NodeKey(ElementId(nodes.emplace_back(DrawId()))));
    }
    const auto draw_end = [&] {
      const uint64_t id = rng_.Chance(1, 25) ? DrawId() : nodes[rng_.Below(nodes.size())];
      is_graph_ = is_graph_ && absl::c_linear_search(nodes, id);
      return id;
    };
    for (int64_t left = rng_.Between(0, 6); left > 0; --left) {
      const uint64_t start = draw_end();
      const uint64_t end = draw_end();
      const uint64_t id = DrawId();
      edges[EdgeKey(id, start, end)] = id;
    }
    keys_.assign(node_keys.begin(), node_keys.end());
    for (const auto& [key, id] : edges) {
      keys_.push_back(key);
      is_graph_ = ids_.insert(id).second && is_graph_;
    }
    ids_.insert(nodes.begin(), nodes.end());
  }

  std::string Write() {
    snapshot::SnapshotWriter steady(header_);
    std::optional<snapshot::SnapshotWriter> resumed(std::in_place, header_);
    std::string file;
    for (const std::string& key : keys_) {
      ExpectOk("writing a record", steady.Add(RecordOf(key)));
      ExpectOk("writing a record after a restart", resumed->Add(RecordOf(key)));
      if (rng_.Chance(2, 3)) continue;
      std::string unused;
      std::string state;
      steady.Save(&unused);
      resumed->Save(&state);
      file += resumed->TakeOutput();
      ByteReader part(absl::string_view(state).substr(0, rng_.Below(state.size())));
      Expect(!resumed.emplace(header_).Restore(&part), "a writer accepts a part of a state");
      ByteReader whole(state);
      Expect(resumed.emplace(header_).Restore(&whole), "a writer refuses a saved state");
    }
    steady.Finish();
    resumed->Finish();
    file += resumed->TakeOutput();
    Expect(file == steady.TakeOutput(), "a restored writer has written other bytes");
    return file;
  }

  void CheckReading(const std::string& file) {
    VerifierPorts ports;
    if (is_graph_ && rng_.Chance(1, 3)) {
      ports.sink_failure = SingleFailure(rng_, keys_.size() + 2, absl::AbortedError("injected"));
    }
    snapshot::ReferenceCheck check(&ports, &ports, 1 + rng_.Below(4));
    snapshot::SnapshotReader reader(&check);
    reader.Feed(file).IgnoreError();
    const absl::StatusOr<snapshot::SnapshotSummary> summary = reader.Finish();
    ExpectEqual("a second end", summary.status().ToString(), reader.Finish().status().ToString());
    if (ports.sink_failure.struck()) {
      ExpectCode("reading into a sink that fails", absl::StatusCode::kAborted, summary.status());
    } else if (!is_graph_) {
      ExpectCode("reading wrong references", absl::StatusCode::kDataLoss, summary.status());
      Expect(!ports.calls.ends_with('e'), "the sink is told the end of a wrong file");
    } else if (ExpectOk("reading a graph", summary.status())) {
      ExpectEqual("the calls of the sink", "h" + std::string(keys_.size(), 'r') + "e", ports.calls);
      uint64_t bound = std::min(header_.id_bound, storage::kPlainIdLimit / 2);
      for (const uint64_t id : ids_) bound = std::max(bound, id == kChosenId ? 1 : id + 1);
      ExpectEqual("the bound of the ids", bound, summary->IdBound());
    }
  }

  // The error names the line itself, not the checksum that follows.
  void CheckMisplacedLine(std::string file) {
    const std::string edge = EdgeKey(1, 1, 1);
    snapshot::SnapshotRecord record = RecordOf(keys_.front());
    size_t at = file.find(R"({"r":"n")");
    const uint64_t dice = rng_.Below(6);
    if (dice == 0) record.timestamp = kAt.Next();
    if (dice == 1) record = {record.key, kAt, "", /*deleted=*/true};
    if (dice == 2) record = RecordOf(edge);
    if (dice == 3) at = file.find('\n', at) + 1;
    if (dice == 4) at = file.find(Pick<const char*>({R"({"r":"sec")", R"({"r":"ftr")"}));
    if (dice == 5) at = file.size();
    std::string line;
    ExpectOk("printing a record", AppendRecordLine(&line, record, Epoch()));
    if (dice == 5) line.pop_back();
    const auto number = 1 + absl::c_count(file.substr(0, at), '\n');
    SetInput(file.insert(at, line));
    const auto read = [&file](uint64_t offset, uint64_t) { return file.substr(offset); };
    const absl::Status status = snapshot::VerifySnapshot(read).status();
    Expect(absl::IsDataLoss(status) &&
               absl::StartsWith(status.message(), absl::StrCat("line ", number, ": ")),
           absl::StrCat("a wrong record in line ", number, " gives ", status.ToString()));
  }

  void CheckMisplacedRecord() {
    snapshot::SnapshotWriter writer(header_);
    std::string key = rng_.Chance(1, 2) ? EdgeKey(1, 1, 1) : storage::NodeKey(ElementId(1));
    const uint64_t dice = rng_.Below(10);
    if (dice == 0) ExpectOk("writing a record", writer.Add(RecordOf(key)));
    if (dice == 1) ExpectOk("writing a record", writer.Add(RecordOf(EdgeKey(1, 1, 1))));
    snapshot::SnapshotRecord record = RecordOf(key);
    if (dice == 2) record.timestamp = Pick({Timestamp(), kAt.Next()});
    if (dice == 3) record = {key, kAt, "", /*deleted=*/true};
    if (dice == 4) record.record = "\xff";
    if (dice == 5) key.resize(rng_.Below(key.size()));
    if (dice == 6) key.push_back('x');
    if (dice == 7) key[Pick<size_t>({1, storage::kKeyHeadBytes + 1})] ^= 1;
    if (dice == 8) key = storage::InKey({RelationshipId(1), "R", ElementId(1), ElementId(2), {}});
    if (dice == 9) key = storage::RelationshipKey(RelationshipId(1));
    record.key = key;
    SetInput(key);
    Expect(!writer.Add(record).ok(),
           absl::StrCat("the writer takes a wrong record of kind ", dice));
  }

  // Rule C4.
  void CheckChain() {
    std::vector<snapshot::SnapshotHeader> files(1 + rng_.Below(4));
    for (snapshot::SnapshotHeader& file : files) {
      file.cluster = Pick<const char*>({"a", "a", "a", "b"});
      file.history.id = Pick<const char*>({"", "x"});
      file.delta = rng_.Chance(2, 3);
      file.to_seq = Timestamp(1 + rng_.Below(3));
    }
    const snapshot::SnapshotHeader& file = files[rng_.Below(files.size())];
    bool has_base = false;
    bool has_stranger = false;
    for (const snapshot::SnapshotHeader& other : files) {
      if (other.cluster != file.cluster) continue;
      const bool same = other.history.id == file.history.id;
      has_base |= same && !other.delta;
      has_stranger |= !same && (!other.delta || other.to_seq < file.to_seq);
    }
    ExpectEqual("that a file fits the others", has_base || !has_stranger,
                CheckSameHistory(file, files).ok());
  }

  // So many relationships end at one node that the verifier needs its scratch file.
  void CheckHub() {
    constexpr uint64_t kRelationships = 3'000;
    constexpr uint64_t kHub = 1'000;
    VerifierPorts ports;
    if (rng_.Chance(1, 2)) ports.scratch_failure = SingleFailure(rng_, 4, absl::AbortedError(""));
    const uint64_t dangling = rng_.Chance(1, 2) ? 1 + rng_.Below(kRelationships / 2) : 0;
    snapshot::ReferenceCheck check(&ports, nullptr, /*id_words_max=*/1);
    absl::Status status;
    for (const uint64_t id : {uint64_t{1}, kHub}) {
      status.Update(check.OnRecord(RecordOf(storage::NodeKey(ElementId(id)))));
    }
    for (uint64_t id = 1; id <= kRelationships && status.ok(); ++id) {
      status = check.OnRecord(RecordOf(EdgeKey(id, 1, id == dangling ? kHub + 1 : kHub)));
    }
    if (status.ok()) status = check.OnEnd({});
    absl::StatusCode code = dangling != 0 ? absl::StatusCode::kDataLoss : absl::StatusCode::kOk;
    if (ports.scratch_failure.struck()) code = absl::StatusCode::kAborted;
    ExpectCode("verifying the relationships of a hub", code, status);
  }

  void CheckFullBlock() {
    constexpr int kBlockRecords = 4'096;
    header_.delta = true;
    snapshot::SnapshotWriter writer(header_);
    for (int i = 0; i <= kBlockRecords; ++i) ExpectOk("writing", writer.Add(RecordOf(keys_[0])));
    writer.Finish();
    snapshot::SnapshotSink sink;
    snapshot::SnapshotReader reader(&sink);
    ExpectOk("reading a full block", reader.Feed(writer.TakeOutput()));
  }

  const std::string node_record_ = graph::EncodeNode({ElementId(1), {}, {}});
  const std::string edge_record_ = graph::EncodeRelationshipProperties({});
  snapshot::SnapshotHeader header_;
  std::vector<std::string> keys_;  // in the order of a file
  std::set<uint64_t> ids_;
  bool is_graph_ = true;
};

}  // namespace

MaybeViolation TrySnapshotFiles(Random& rng) { return RepeatTrial<SnapshotFileTrial>(12, rng); }

}  // namespace graphdb::sim

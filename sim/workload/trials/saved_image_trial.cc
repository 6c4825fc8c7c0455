// An image is saved with some records of changes, and the file may then be damaged, mixed with an
// earlier one, or opened under another title. A read must fail or give that image, with the changes
// up to the timestamp that it reports (rule R4).
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cluster/read_cache/saved_image.h"
#include "core/env/memory_cache_files.h"
#include "core/graph/codec.h"
#include "core/storage/image/image_page.h"
#include "sim/workload/trials/trials.h"
#include "sim/workload/trials/unvisited_changes.h"

namespace graphdb::sim {
namespace {

namespace read_cache = cluster::read_cache;

constexpr int kSavedBlockBits = 2;
constexpr char kSavedTitle[] = "own";

// Refuses one write, and accepts the later ones.
class FlakyCacheFiles final : public env::MemoryCacheFiles {
 public:
  using MemoryCacheFiles::MemoryCacheFiles;

  absl::Status Save(uint64_t offset, absl::string_view bytes) override {
    if (writes_before_failure-- == 0) return absl::ResourceExhaustedError("the disk is full");
    frame_starts.push_back(offset);
    return MemoryCacheFiles::Save(offset, bytes);
  }

  uint64_t writes_before_failure = UINT64_MAX;
  std::vector<uint64_t> frame_starts;
};

// Pages with different values have the same size.
v1::ImagePage PageOfChain(uint64_t nodes, int64_t value) {
  const auto with = [value](const char* key) {
    return graph::PropertyMap{{key, graph::Value::Integer(value)}};
  };
  v1::ImagePage page;
  for (uint64_t id = 1; id <= nodes; ++id) {
    const std::string node = graph::EncodeNode({ElementId(id), {"A"}, with(id % 2 ? "x" : "y")});
    image::Append(image::PagedNode{id, node}, page.mutable_nodes());
    const std::string properties = graph::EncodeRelationshipProperties(with("w"));
    image::Append(image::PagedRelationship{id, id, 1 + id % nodes, "R", properties},
                  page.mutable_relationships());
  }
  return page;
}

std::string BytesOfImage(const image::GraphImage& image) {
  image::ImageEncoder encoder(image);
  std::string bytes = encoder.Outline();
  for (size_t part = 0; part < encoder.parts(); ++part) {
    for (encoder.BeginPart(part); !encoder.part_done();) bytes += encoder.Next().value();
  }
  return bytes;
}

template <typename Job>
absl::Status StepToEnd(Job& job) {
  for (bool done = false; !done;) {
    GRAPHDB_ASSIGN_OR_RETURN(done, job.Step());
  }
  return absl::OkStatus();
}

class SavedImageTrial {
 public:
  SavedImageTrial(Random& rng, TrialReport& report) : rng_(rng), report_(report) {}

  void Run() {
    report_.BeginCase(absl::StrCat("a saved image with fault ", static_cast<int>(fault_)));
    if (!report_.Expect(Save(kTimestamp - 1).ok(), "an image cannot be saved")) return;
    const std::string earlier = file_;
    if (fault_ == Fault::kFullDisk) {
      files_.writes_before_failure = rng_.Below(files_.frame_starts.size());
      report_.Expect(!Save(kTimestamp).ok(), "a failed write is not reported");
      return;
    }
    if (!report_.Expect(Save(kTimestamp).ok(), "an image cannot be saved")) return;
    const size_t anywhere = rng_.Below(file_.size());
    const size_t frame = std::min<size_t>(OneOf(rng_, files_.frame_starts), earlier.size());
    if (fault_ == Fault::kFlipped) file_[anywhere] = static_cast<char>(file_[anywhere] ^ 4);
    if (fault_ == Fault::kCut) file_.resize(anywhere);
    if (fault_ == Fault::kMixed && frame > 0) file_.replace(frame, file_.size(), earlier, frame);
    Read();
  }

 private:
  enum class Fault : uint8_t { kNone, kFullDisk, kFlipped, kCut, kMixed, kOtherTitle };
  static constexpr uint64_t kTimestamp = 50;

  // The changes have the timestamps that follow `ts`.
  absl::Status Save(uint64_t ts) {
    files_.frame_starts.clear();
    read_cache::DatedImage dated;
    dated.ts = Timestamp(ts);
    GRAPHDB_ASSIGN_OR_RETURN(dated.image,
                             WithChanges(std::make_shared<image::GraphImage>(kSavedBlockBits),
                                         {PageOfChain(nodes_, static_cast<int64_t>(ts))}));
    saved_ = dated.image;
    read_cache::SavedImageWriter writer(&files_, kSavedTitle, dated);
    GRAPHDB_RETURN_IF_ERROR(StepToEnd(writer));
    read_cache::SavedContent content = writer.content();
    for (uint64_t later = ts + 1; later <= ts + changes_; ++later) {
      GRAPHDB_RETURN_IF_ERROR(content.AddChanges(Timestamp(later), {ChangesAt(later)}));
    }
    return absl::OkStatus();
  }

  static v1::ImagePage ChangesAt(uint64_t ts) { return PageOfChain(1, static_cast<int64_t>(ts)); }

  void Read() {
    read_cache::SavedImageReader reader(&files_,
                                        fault_ == Fault::kOtherTitle ? "other" : kSavedTitle,
                                        image::ImageDecoder(kSavedBlockBits, {}));
    // A first read of the nodes alone leaves the other parts to the second one.
    const bool in_two_reads = rng_.Chance(1, 2);
    absl::Status status;
    if (in_two_reads) {
      reader.Begin({});
      status = StepToEnd(reader);
      reader.TakeChanges();
    }
    if (status.ok()) {
      reader.Begin(graph::ReadScope::All());
      status = StepToEnd(reader);
    }
    if (fault_ == Fault::kNone) report_.ExpectEqual("the read", "OK", status.ToString());
    if (!status.ok()) return;
    report_.Expect(fault_ != Fault::kOtherTitle, "the file of another store is accepted");
    report_.Expect(BytesOfImage(*reader.image()) == BytesOfImage(*saved_), "the image differs");
    const read_cache::Pages changes = reader.TakeChanges();
    report_.ExpectEqual("the timestamp", kTimestamp + changes.size(),
                        reader.content().date.ts.value());
    if (fault_ == Fault::kNone) report_.ExpectEqual("the changes", changes_, changes.size());
    for (size_t i = 0; i < changes.size(); ++i) {
      report_.Expect(
          changes[i].SerializeAsString() == ChangesAt(kTimestamp + 1 + i).SerializeAsString(),
          "a record of changes differs");
    }
  }

  Random& rng_;
  TrialReport& report_;
  const Fault fault_ = static_cast<Fault>(rng_.Below(static_cast<int>(Fault::kOtherTitle) + 1));
  const uint64_t nodes_ = 1 + rng_.Below(9);
  const uint64_t changes_ = rng_.Below(4);  // records
  std::string file_;
  FlakyCacheFiles files_{file_};
  image::ImageRef saved_;
};

}  // namespace

void TrySavedImages(Random& rng, TrialReport& report) {
  constexpr int kFiles = 24;
  for (int left = kFiles; left > 0 && report.ok(); --left) SavedImageTrial(rng, report).Run();
}

}  // namespace graphdb::sim

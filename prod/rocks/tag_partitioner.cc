#include "prod/rocks/tag_partitioner.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace graphdb::prod {
namespace {

// Small indexes share a file, because a schema may have thousands.
constexpr uint64_t kIndexFileBytesMin = uint64_t{1} << 20;

// A key of the graph begins with two zero bytes and its tag (core/storage/keys.h).
std::optional<char> GraphTagOf(const rocksdb::Slice& key) {
  constexpr size_t kTagOffset = 2;
  if (key.size() <= kTagOffset || key[0] != 0 || key[1] != 0) return std::nullopt;
  return key[kTagOffset];
}

// The shard and the number of an entry of a property index; empty for other keys.
std::string_view IndexOf(const rocksdb::Slice& key) {
  constexpr size_t kPrefixBytes = 9;
  return GraphTagOf(key) == 'I' ? key.ToStringView().substr(0, kPrefixBytes) : std::string_view();
}

class TagPartitioner final : public rocksdb::SstPartitioner {
 public:
  const char* Name() const override { return "GraphdbTagPartitioner"; }

  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& request) override {
    const bool same = GraphTagOf(*request.prev_user_key) == GraphTagOf(*request.current_user_key);
    const bool ends_index = same && request.current_output_file_size >= kIndexFileBytesMin &&
                            IndexOf(*request.prev_user_key) != IndexOf(*request.current_user_key);
    return same && !ends_index ? rocksdb::kNotRequired : rocksdb::kRequired;
  }
  bool CanDoTrivialMove(const rocksdb::Slice& smallest, const rocksdb::Slice& largest) override {
    return GraphTagOf(smallest) == GraphTagOf(largest);
  }
};

class TagPartitionerFactory final : public rocksdb::SstPartitionerFactory {
 public:
  const char* Name() const override { return "GraphdbTagPartitionerFactory"; }

  std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(
      const rocksdb::SstPartitioner::Context&) const override {
    return std::make_unique<TagPartitioner>();
  }
};

}  // namespace

std::shared_ptr<rocksdb::SstPartitionerFactory> NewTagPartitionerFactory() {
  return std::make_shared<TagPartitionerFactory>();
}

}  // namespace graphdb::prod

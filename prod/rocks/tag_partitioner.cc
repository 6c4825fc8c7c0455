#include "prod/rocks/tag_partitioner.h"

#include <cstddef>
#include <optional>

namespace graphdb::prod {
namespace {

// A key of the graph begins with two zero bytes and its tag (core/storage/keys.h).
std::optional<char> GraphTagOf(const rocksdb::Slice& key) {
  constexpr size_t kTagOffset = 2;
  if (key.size() <= kTagOffset || key[0] != 0 || key[1] != 0) return std::nullopt;
  return key[kTagOffset];
}

class TagPartitioner final : public rocksdb::SstPartitioner {
 public:
  const char* Name() const override { return "GraphdbTagPartitioner"; }

  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& request) override {
    const bool same = GraphTagOf(*request.prev_user_key) == GraphTagOf(*request.current_user_key);
    return same ? rocksdb::kNotRequired : rocksdb::kRequired;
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

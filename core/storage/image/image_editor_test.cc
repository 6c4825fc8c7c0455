// Goal: a fault of the cache's disk never gets into an image (rule R5). Method: images that lie
// wholly in MemoryCacheFiles, whose blocks are changed or whose write-back fails.
#include "core/storage/image/image_editor.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "core/base/status_macros.h"
#include "core/env/memory_cache_files.h"
#include "core/graph/codec.h"

namespace graphdb::image {
namespace {

class FailingFiles final : public env::MemoryCacheFiles {
 public:
  using MemoryCacheFiles::MemoryCacheFiles;

  absl::Status write_back;

 private:
  absl::Status WriteBack() override { return write_back; }
};

std::string NodePage(uint64_t id, const char* label, int64_t value) {
  const std::string record =
      graph::EncodeNode({ElementId(id), {label}, {{"p", graph::Value::Integer(value)}}});
  std::string page;
  Append(PagedNode{id, record}, &page);
  return page;
}

std::string RelationshipPage(uint64_t id) {
  const std::string record = graph::EncodeRelationshipProperties({});
  std::string page;
  Append(PagedRelationship{id, 1, 2, "T", record}, &page);
  return page;
}

// The image has two nodes and one relationship.
class ImageEditorTest : public testing::Test {
 protected:
  void SetUp() override {
    const auto loaded = Edit(NodePage(1, "A", 10) + NodePage(2, "A", 20), RelationshipPage(1));
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    image_ = *loaded;
    ASSERT_EQ(image_->footprint().heap, 0U);
  }

  absl::StatusOr<ImageRef> Edit(const std::string& nodes, const std::string& relationships) {
    ImageEditor editor(image_, {kMemoryBytes, &files_}, /*may_repeat=*/true);
    GRAPHDB_RETURN_IF_ERROR(editor.PutNodes(nodes));
    GRAPHDB_RETURN_IF_ERROR(editor.PutRelationships(relationships));
    for (bool done = false; !done;) {
      GRAPHDB_ASSIGN_OR_RETURN(done, editor.Step());
    }
    return editor.Take();
  }

  void ExpectDamage(const std::string& nodes, const std::string& relationships) {
    EXPECT_EQ(Edit(nodes, relationships).status().code(), absl::StatusCode::kDataLoss);
    EXPECT_EQ(files_.damages(), 1U);
  }

  template <typename T>
  static void Damage(const T& mapped) {
    ++const_cast<T&>(mapped);
  }

  static constexpr int kBlockBits = 3;
  static constexpr size_t kMemoryBytes = 1;
  std::string saved_;
  FailingFiles files_{saved_};
  ImageRef image_ = std::make_shared<GraphImage>(kBlockBits);
};

TEST_F(ImageEditorTest, AFailedWriteBackFailsTheEditAndIsReported) {
  files_.write_back = absl::DataLossError("lost");
  ExpectDamage(NodePage(1, "A", 11), "");
  EXPECT_EQ(files_.last_damage(), "lost");
}

TEST_F(ImageEditorTest, ADamagedBlockOfNodesIsNotCopied) {
  Damage(image_->nodes.blocks()[0].ids[1]);
  ExpectDamage(NodePage(1, "B", 10), "");
}

TEST_F(ImageEditorTest, ADamagedBlockOfValuesIsNotCopied) {
  auto& block = const_cast<ValueBlock&>(image_->node_properties.column(0).blocks[0]);
  Damage(std::get<0>(block.arrays())[1]);
  ExpectDamage(NodePage(1, "A", 11), "");
}

TEST_F(ImageEditorTest, ADamagedListIsNotMerged) {
  Damage(image_->relationships.type(0).sides[kStart].blocks[0].nodes[0]);
  ExpectDamage("", RelationshipPage(2));
}

}  // namespace
}  // namespace graphdb::image

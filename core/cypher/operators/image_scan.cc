// The nodes of the image that have some labels.
#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {
namespace {

class ImageScan : public ColumnOperator {
 public:
  ImageScan(ExecutionContext& context, const ImageScanNode& plan)
      : ColumnOperator(context),
        plan_(plan),
        image_(*context.image()),
        passes_(image_.nodes.SetsWith(plan.labels)) {
    if (context.visits() != nullptr) context.visits()->GiveUp();
  }

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    const size_t room = context_.limits().batch_rows;
    Column nodes = Column::Of(Column::Type::kNode, room, &image_);
    size_t size = 0;
    while (size < room && place_ < image_.nodes.blocks().size()) {
      const image::NodeBlock& block = image_.nodes.blocks()[place_];
      const size_t end = std::min(block.sets.size(), row_ + room - size);
      const uint64_t first = place_ << image_.block_bits;
      uint64_t* const words = nodes.words.data();
      if (!block.uniform && !GRAPHDB_MUTANT("query.scans-mixed-blocks")) {
        for (size_t row = row_; row < end; ++row) {
          words[size] = first + row;
          size += passes_[block.sets[row]];
        }
        row_ = end;
      } else if (passes_[block.sets[0]] != 0) {
        std::iota(words + size, words + size + (end - row_), first + row_);
        size += end - std::exchange(row_, end);
      } else {
        row_ = block.sets.size();
      }
      if (row_ < block.sets.size()) continue;
      ++place_;
      row_ = 0;
    }
    nodes.words.resize(size);
    // Applications expect a small result in the order of creation.
    if (std::exchange(is_first_, false) && place_ == image_.nodes.blocks().size()) {
      std::ranges::sort(nodes.words, {}, [this](uint64_t number) {
        return image_.nodes.IdOf(static_cast<image::Number>(number));
      });
    }
    out->Reset(plan_.width);
    out->rows = size;
    (*out)[plan_.slot] = std::move(nodes);
    // Numbering a node is far less work than anything that is done with it.
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1 + size / 128));
    co_return size > 0;
  }

 private:
  const ImageScanNode& plan_;
  const image::GraphImage& image_;
  const std::vector<uint8_t> passes_;  // by label set
  size_t place_ = 0;                   // of the next block
  size_t row_ = 0;
  bool is_first_ = true;
};

}  // namespace

std::unique_ptr<Operator> ImageScanNode::Open(ExecutionContext& context) const {
  return std::make_unique<ImageScan>(context, *this);
}

std::string ImageScanNode::Describe() const {
  return absl::StrCat("CachedScan", labels.empty() ? "" : " :", absl::StrJoin(labels, ":"));
}

}  // namespace graphdb::cypher

// Archive: writes the fields of an image to bytes, or reads them back. A type lists its fields once
// for both directions, in a method `void Transfer(Archive&)`.
//
// The bytes have the layout of this machine, and whoever keeps them must add a checksum.
//
// One thread at a time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/base/coding.h"
#include "core/env/paged_array.h"

namespace graphdb::image {

class Archive {
 public:
  explicit Archive(std::string* out) : out_(out), in_("") {}
  explicit Archive(absl::string_view in) : in_(in) {}

  // An archive that writes changes none of the fields.
  template <typename... Fields>
  void operator()(Fields&... fields) {
    (Field(fields), ...);
  }

  bool reads() const { return out_ == nullptr; }
  bool ok() const { return ok_; }  // false if the bytes have ended too soon
  bool at_end() const { return in_.empty(); }

 private:
  void Raw(void* data, size_t size) {
    if (!reads()) return (void)out_->append(static_cast<const char*>(data), size);
    absl::string_view bytes;
    ok_ = ok_ && in_.Raw(size, &bytes);
    std::ranges::copy(bytes, static_cast<char*>(data));
  }
  // Of items that take at least a byte each.
  size_t Count(uint64_t count) {
    Field(count);
    ok_ = ok_ && (!reads() || count <= in_.rest().size());
    return ok_ ? count : 0;
  }

  template <typename T>
  void Field(T& value) {
    if constexpr (std::is_trivially_copyable_v<T>) {
      Raw(&value, sizeof(T));
    } else if constexpr (requires { value.Transfer(*this); }) {
      value.Transfer(*this);
    } else {
      const size_t count = Count(value.size());
      if (reads()) value.resize(count);
      if constexpr (std::is_trivially_copyable_v<typename T::value_type>) {
        Raw(value.data(), count * sizeof(value[0]));
      } else {
        for (auto& item : value) Field(item);
      }
    }
  }
  template <typename T>
  void Field(env::PagedArray<T>& array) {
    if (!reads()) return Raw(const_cast<T*>(array.data()), Count(array.size()) * sizeof(T));
    std::vector<T> items;
    Field(items);
    array = env::PagedArray<T>(std::move(items));
  }
  template <typename T>
  void Field(std::shared_ptr<const T>& object) {
    if (reads()) object = std::make_shared<T>();
    Field(const_cast<T&>(*object));
  }
  template <typename Key, typename Value, typename Less>
  void Field(std::map<Key, Value, Less>& map) {
    auto entry = map.begin();
    for (size_t left = Count(map.size()); left > 0; --left) {
      std::pair<Key, Value> pair;
      if (!reads()) pair = *entry++;
      (*this)(pair.first, pair.second);
      if (reads()) map.insert(std::move(pair));
    }
  }

  std::string* const out_ = nullptr;
  ByteReader in_;
  bool ok_ = true;
};

}  // namespace graphdb::image

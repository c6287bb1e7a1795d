// core/service/state/row_set.h: an ordered set of row IDs. It is a sparse bitmap, because garbage rows lie close together.
#pragma once

#include <absl/container/btree_map.h>

#include <bit>
#include <cstdint>

#include "core/base/assert.h"

namespace service::inline lockstep_internal {

class RowSet {
 public:
  std::uint64_t size() const { return size_; }

  bool contains(std::uint64_t id) const {
    const auto word = words_.find(id / kWordBits);
    return word != words_.end() && (word->second & bit_of(id)) != 0;
  }

  // Requires: it lacks the ID.
  void insert(std::uint64_t id) {
    std::uint64_t& word = words_[id / kWordBits];
    ASSERT((word & bit_of(id)) == 0);
    word |= bit_of(id);
    ++size_;
  }

  // Requires: it has the ID.
  void erase(std::uint64_t id) { erase(words_.find(id / kWordBits), id); }

  // Removes and returns the first ID at or above `from`, or else the lowest. Requires: it is not empty.
  std::uint64_t take_next(std::uint64_t from) {
    ASSERT(size_ > 0);
    auto word = words_.lower_bound(from / kWordBits);
    std::uint64_t bits = word != words_.end() && word->first == from / kWordBits ? word->second & ~(bit_of(from) - 1) : 0;
    if (bits == 0) {
      if (word != words_.end() && word->first == from / kWordBits) ++word;
      if (word == words_.end()) word = words_.begin();
      bits = word->second;
    }
    const std::uint64_t id = word->first * kWordBits + static_cast<std::uint64_t>(std::countr_zero(bits));
    erase(word, id);
    return id;
  }

 private:
  using Words = absl::btree_map<std::uint64_t, std::uint64_t>;
  static constexpr std::uint64_t kWordBits = 64;

  static std::uint64_t bit_of(std::uint64_t id) { return std::uint64_t{1} << (id % kWordBits); }

  void erase(Words::iterator word, std::uint64_t id) {
    ASSERT(word != words_.end());
    ASSERT((word->second & bit_of(id)) != 0);
    word->second &= ~bit_of(id);
    if (word->second == 0) words_.erase(word);
    --size_;
  }

  Words words_;  // by ID / kWordBits; none is zero
  std::uint64_t size_ = 0;
};

}  // namespace service

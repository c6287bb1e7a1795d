// storage/sqlite/appended_rows.h: the new rows of `key` in one batch, for an application that gives each version of a row the next ID.
//
// A row is found by its position, without a search. A row that is dropped before its batch is sealed never reaches SQLite. So a key that is
// written again and again costs the store one row for each batch, and the log keeps the other versions durable meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/byte_arena.h"
#include "storage/sqlite/backend.h"

namespace sqlite::inline lockstep_internal {

class AppendedRows {
 public:
  // Both require an ID above all earlier ones, and a value that is not empty. The first copies the value. The second suits a large one,
  // whose memory drop() then frees at once.
  void add(std::uint64_t id, std::string_view value);
  void add_owned(std::uint64_t id, std::string value);
  // Requires: find(id) has a value.
  void drop(std::uint64_t id);

  // Whether the ID lies between the first and the last one that were added.
  bool covers(std::uint64_t id) const { return id - first_id_ < values_.size(); }
  // Makes the processor load what drop() will read. Requires: covers(id).
  void prefetch(std::uint64_t id) const { __builtin_prefetch(&values_[id - first_id_]); }
  // The ID after the last one that was added, or 0.
  std::uint64_t end_id() const { return first_id_ + values_.size(); }
  // A view lives until its row is dropped.
  std::optional<std::string_view> find(std::uint64_t id) const;
  // Returns the first row at or above `from` that was not dropped.
  std::optional<RowView> find_at_or_after(std::uint64_t from) const;

  // These two leave out the dropped rows.
  std::uint64_t count() const { return count_; }
  std::uint64_t value_bytes() const { return value_bytes_; }
  std::uint64_t dropped_count() const { return dropped_count_; }
  std::uint64_t memory_bytes() const { return held_bytes_ + values_.size() * sizeof(std::string_view); }

 private:
  void add_view(std::uint64_t id, std::string_view value);

  std::uint64_t first_id_ = 0;
  std::deque<std::string_view> values_;  // by ID - first_id_; empty: there is no such row
  base::ByteArena copies_;
  std::map<std::uint64_t, std::string> owned_;  // by ID
  std::uint64_t count_ = 0;
  std::uint64_t dropped_count_ = 0;
  std::uint64_t value_bytes_ = 0;
  std::uint64_t held_bytes_ = 0;  // of the values in `copies_` and `owned_`
};

}  // namespace sqlite

// core/service/state/read_set.h: the rows and ranges that one run of a handler has read. A change in one of them wakes its call.
//
// All tables and conditions share one space of *wake keys*. A set is exact unless it is very large. A *coarse* one has a single range of
// short keys for each table, and so covers more than was read. That costs only needless runs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/range_index.h"
#include "core/service/batch_limits.h"
#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

using lockstep::detail::TableId;

// Replace the contents of `out`.
void set_wake_key(std::string& out, TableId table, std::string_view key);
void set_condition_key(std::string& out, std::string_view condition);

class ReadSet {
 public:
  // `limits` outlives it.
  explicit ReadSet(const Limits& limits) : limits_(limits) {}

  void clear() {
    ranges_.clear();
    weight_ = 0;
  }
  void add_row(TableId table, std::string_view key);
  // Records that the handler has read the keys in [first, end). Without `end`, the range has no upper limit.
  void add_range(TableId table, std::string_view first, const std::optional<std::string>& end);
  void add_condition(std::string_view condition);

  // Equal sets have equal encodings.
  std::string encode();
  // The ranges of an encoded set, in the form of node::RangeIndex. They point into `encoded`.
  static std::vector<node::RangeBounds> decode(std::string_view encoded);
  // Returns the encoding of a coarse set that covers this one.
  static std::string coarsen(std::string_view encoded, const Limits& limits);

 private:
  struct Range {
    std::string first;
    std::string end;  // not included
  };

  void add(Range range);
  std::uint64_t weight_of(const Range& range) const;
  void join(bool joins_tables);
  void merge();
  void make_coarse();

  const Limits& limits_;
  std::vector<Range> ranges_;
  std::uint64_t weight_ = 0;  // about that of all ranges
};

}  // namespace service

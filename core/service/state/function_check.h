// core/service/state/function_check.h: compares all rows of the indexes and copies with what this build's functions give, one row at a time.
//
// An index or a copy may lack a row, or have one too many. A pass through the source finds the first kind. For the second kind:
//   - That pass counts the entries of an index that it has found. Only if the index has more does a second pass look for them.
//   - The row of a copy does not name its source. So that pass adds up the hashes of the keys that it expects, and a second one those of
//     the target's keys, which are in memory.
//
// So a check without a finding reads each row once for each index or copy of its table, and keeps only its position.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/service/state/machine.h"

namespace service::inline lockstep_internal {

class FunctionCheck {
 public:
  // `machine` outlives it, and its tables do not change meanwhile.
  explicit FunctionCheck(Machine& machine);

  bool is_over() const { return position_ == passes_.size(); }
  // Returns the message for a mismatch, with its remedy, or an empty string. An error is the disk's, and the next step ignores that row.
  // Requires: !is_over().
  base::Result<std::string> step();

  std::uint64_t visited_count() const { return visited_count_; }
  // It grows if an index needs its second pass.
  std::uint64_t row_count() const { return row_count_; }
  // Whether the disk has kept it from comparing some row.
  bool has_gaps() const { return has_gaps_; }

 private:
  enum class Kind : std::uint8_t { indexed_rows, entries, source, target };
  struct Pass {
    Kind kind = Kind::indexed_rows;
    std::size_t declaration = 0;  // the position of the index or the migration
    TableId table = 0;
    std::optional<std::string> end = {};  // the first key that a fill has not visited; nullopt: it is complete
  };

  void add_index(std::size_t position);
  void add_copies();
  base::Result<std::string> compare(const Pass& pass, const std::string& key);
  std::string end_pass();

  Machine& machine_;
  const lockstep::detail::Definition& definition_ = machine_.schema().definition();
  std::vector<Pass> passes_;
  std::size_t position_ = 0;
  std::optional<std::string> last_key_;  // in that pass

  std::uint64_t found_entry_count_ = 0;  // of the current index
  // By target: the hashes of the expected keys, minus those of the stored ones. nullopt: a row has not given its keys.
  std::map<TableId, std::optional<std::uint64_t>> key_sums_;

  std::uint64_t visited_count_ = 0;
  std::uint64_t row_count_ = 0;
  bool has_gaps_ = false;
};

}  // namespace service

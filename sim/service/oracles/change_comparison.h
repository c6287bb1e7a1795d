// sim/service/oracles/change_comparison.h: names the first row in which two members, or a member and the reference, apply an entry differently.
//
// StateOracle finds a difference between members too, but it sees only hashes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "sim/service/model/rows.h"

namespace sim::service::inline lockstep_internal {

// Applies the reference's changes of one entry to `rows`. Returns how a member's changes would have left them differently, or an empty
// string. The order of the changes, and those that change nothing, do not count.
std::string apply_and_compare(const Definition& definition, const Changes& member, const Changes& reference, Tables& rows);

class ChangeComparison {
 public:
  // `definition` outlives it.
  explicit ChangeComparison(const Definition& definition) : definition_(definition) {}

  // A new process drops the changes of an entry that the last one did not complete.
  void on_start(const std::string& member) { open_.erase(member); }
  void on_change(const std::string& member, const std::string& table, std::string_view key, std::optional<std::string_view> value);
  // Returns the first difference from the first application of that entry, or an empty string.
  std::string on_applied(const std::string& member, base::LogIndex index);
  // Returns the changes of the first member that has applied the entry. Requires: one has.
  const Changes& first_changes(base::LogIndex index) const { return first_.at(index).changes; }
  bool was_applied(base::LogIndex index) const { return first_.contains(index); }

 private:
  struct Application {
    std::string member;
    Changes changes;
  };

  std::string change_text(const Changes& changes, Changes::const_iterator change) const;

  const Definition& definition_;
  std::map<std::string, Changes> open_;  // by member
  std::map<base::LogIndex, Application> first_;
};

}  // namespace sim::service

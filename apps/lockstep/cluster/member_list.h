// apps/lockstep/cluster/member_list.h: a cluster's members: finds one by its name or ID, and prints them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/bench/json.h"
#include "apps/lockstep/doctor/facts.h"
#include "core/base/result.h"

namespace lockstep {

struct MemberList {
  std::uint64_t cluster = 0;
  std::vector<ListedMember> members;

  // Returns null if no member has this ID.
  const ListedMember* find(std::uint64_t id) const;
};

// `word` is a name or a hexadecimal ID. Fails with `not_found` unless it means exactly one member.
base::Result<ListedMember> member_named(const MemberList& list, std::string_view word);

// `m1 (8e9e05c52164694d)`, or only the ID of a member that has never started.
std::string name_and_id(const ListedMember& member);

using TableRow = std::vector<std::string>;
// Aligns the columns, shows an empty cell as `-`, and escapes control characters. Requires: all rows have the same length.
std::string aligned_table(const std::vector<TableRow>& rows);

std::string member_table(const MemberList& list);
// IDs are hexadecimal strings, because many JSON parsers round 64-bit numbers.
Json member_json(const ListedMember& member);
Json member_list_json(const MemberList& list);

}  // namespace lockstep

#include "apps/lockstep/cluster/member_list.h"

#include <algorithm>
#include <utility>

#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/report.h"
#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace lockstep {

const ListedMember* MemberList::find(std::uint64_t id) const {
  const auto found = std::ranges::find_if(members, [id](const ListedMember& member) { return member.id == id; });
  return found == members.end() ? nullptr : &*found;
}

base::Result<ListedMember> member_named(const MemberList& list, std::string_view word) {
  const std::optional<std::uint64_t> id = base::parse_number<std::uint64_t>(word, 16);
  const ListedMember* found = nullptr;
  std::vector<std::string> matching;
  std::vector<std::string> all;
  bool has_unnamed = false;
  for (const ListedMember& member : list.members) {
    all.push_back(name_and_id(member));
    has_unnamed = has_unnamed || member.name.empty();
    const bool has_name = !word.empty() && member.name == word;
    if (!has_name && member.id != id) continue;
    found = &member;
    matching.push_back(name_and_id(member));
  }
  if (matching.size() == 1) return *found;
  const std::string quoted = "`" + std::string(word) + "`";
  if (found != nullptr)
    return base::fail(base::Code::not_found, quoted + " means several members, so pass an ID: " + base::joined(matching));
  return base::fail(base::Code::not_found, "the cluster has no member " + quoted + "; its members are " + base::joined(all) +
                                               (has_unnamed ? "; a member has no name until it has started, so pass its ID" : ""));
}

std::string name_and_id(const ListedMember& member) {
  return member.name.empty() ? base::hex(member.id) : member.name + " (" + base::hex(member.id) + ")";
}

std::string aligned_table(const std::vector<TableRow>& rows) {
  const auto shown = [](const std::string& cell) { return cell.empty() ? "-" : printable(cell); };
  // The continuation bytes of UTF-8 take no column.
  const auto columns_of = [](const std::string& text) {
    return static_cast<std::size_t>(std::ranges::count_if(text, [](char byte) { return (byte & 0xc0) != 0x80; }));
  };
  std::vector<std::size_t> widths(rows.empty() ? 0 : rows.front().size());
  for (const TableRow& row : rows) {
    ASSERT(row.size() == widths.size());
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], columns_of(shown(row[i])));
  }
  std::string out;
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string cell = shown(row[i]);
      out += cell;
      if (i + 1 < row.size()) out.append(widths[i] - columns_of(cell) + 2, ' ');
    }
    out += '\n';
  }
  return out;
}

std::string member_table(const MemberList& list) {
  std::vector<TableRow> rows = {{"NAME", "ID", "ROLE", "STARTED", "PEER URLS", "CLIENT URLS"}};
  for (const ListedMember& member : list.members) {
    rows.push_back({member.name, base::hex(member.id), member.is_learner ? "learner" : "voter", member.name.empty() ? "no" : "yes",
                    base::joined(member.peer_urls, ","), base::joined(member.client_urls, ",")});
  }
  std::sort(rows.begin() + 1, rows.end());
  return aligned_table(rows);
}

Json member_json(const ListedMember& member) {
  return {{"id", base::hex(member.id)},
          {"name", member.name},
          {"isLearner", member.is_learner},
          {"peerURLs", member.peer_urls},
          {"clientURLs", member.client_urls}};
}

Json member_list_json(const MemberList& list) {
  Json members = Json::array();
  for (const ListedMember& member : list.members) members.push_back(member_json(member));
  return {{"cluster", base::hex(list.cluster)}, {"members", std::move(members)}};
}

}  // namespace lockstep

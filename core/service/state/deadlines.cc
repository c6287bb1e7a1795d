#include "core/service/state/deadlines.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/hash.h"
#include "core/service/schema.h"
#include "core/service/state/crash_tables.h"
#include "core/service/state/earlier/failed_list.h"

namespace service::inline lockstep_internal {

namespace {

using DeadlineKey = std::tuple<lockstep::Time, std::string, std::string>;             // with the table and the key
using ParkedKey = std::tuple<std::string, std::string, lockstep::Time, std::string>;  // table, reason, deadline, key

std::optional<Deadline> parked_from(const Schema& schema, const TableKeys& tables, std::string_view first) {
  const std::optional<std::string> found = tables.seek(schema.parked(), first, lockstep::detail::Seek::at_or_after);
  ParkedKey parts;
  if (!found || !lockstep::detail::decode(*found, parts)) return std::nullopt;
  auto& [table, reason, at, key] = parts;
  return Deadline{at, std::move(table), std::move(key), std::move(reason)};
}

// The first one behind `after` that has the table and the reason of `first`.
std::optional<Deadline> parked_after(const Schema& schema, const TableKeys& tables, const Deadline& first, const Deadline& after) {
  Deadline from{after.at, first.table, {}, first.reason};
  if (first.table == after.table) from.key = after.key + '\0';
  if (first.table < after.table) from.at += lockstep::Duration(1);
  const std::optional<Deadline> found = parked_from(schema, tables, key_of(from));
  return found && found->table == first.table && found->reason == first.reason ? found : std::nullopt;
}

}  // namespace

FailureCause cause_of(std::string_view reason) {
  if (reason == kParkedAfterError) return FailureCause::error;
  return reason == kParkedAfterCrash ? FailureCause::crash : FailureCause::wait;
}

std::string key_of(const Deadline& deadline) {
  if (deadline.reason.empty()) return lockstep::detail::encode(DeadlineKey(deadline.at, deadline.table, deadline.key));
  return lockstep::detail::encode(ParkedKey(deadline.table, deadline.reason, deadline.at, deadline.key));
}

std::string scheduled_table(const RowParts& row) {
  if (DeadlineKey key; row.table == "$deadlines" && lockstep::detail::decode(row.key, key)) return std::get<1>(key);
  if (ParkedKey key; row.table == "$parked" && lockstep::detail::decode(row.key, key)) return std::get<0>(key);
  return {};
}

std::vector<Deadline> all_deadlines(const Schema& schema, const TableKeys& tables) {
  std::vector<Deadline> all;
  const auto waits = [](const Deadline& /*parked*/) { return true; };
  while (std::optional<Deadline> ready = first_deadline(schema, tables, waits, all.empty() ? nullptr : &all.back()))
    all.push_back(std::move(*ready));
  for (std::optional<Deadline> one = parked_from(schema, tables, {}); one; one = parked_from(schema, tables, key_of(all.back()) + '\0'))
    all.push_back(std::move(*one));
  return all;
}

std::vector<Deadline> first_parked(const Schema& schema, const TableKeys& tables) {
  std::vector<Deadline> firsts;
  if (tables.size(schema.parked()) == 0) return firsts;

  // A parked timer was due, so none has the last possible deadline.
  for (std::optional<Deadline> next = parked_from(schema, tables, {}); next;) {
    const Deadline& first = firsts.emplace_back(std::move(*next));
    next = parked_from(schema, tables, key_of({lockstep::Time::max(), first.table, {}, first.reason}));
  }
  return firsts;
}

std::optional<Deadline> find_parked(const Schema& schema, const TableKeys& tables, Deadline work) {
  for (Deadline& first : first_parked(schema, tables)) {
    work.reason = std::move(first.reason);
    if (first.table == work.table && tables.contains(schema.parked(), key_of(work))) return work;
  }
  return std::nullopt;
}

// JSON numbers are exact up to 2^53.
std::uint64_t id_of(const Deadline& parked) {
  constexpr std::uint64_t kFirstId = std::uint64_t{1} << 47U;
  return kFirstId + base::hash64(key_of({parked.at, parked.table, parked.key})) % kFirstId;
}

std::vector<FailedWork> failed_work(const Schema& schema, const TableKeys& tables) {
  std::vector<Deadline> parked;
  for (const Deadline& first : first_parked(schema, tables)) {
    if (first.owner == WorkOwner::fill || !(is_failure(first.reason) || first.owner == WorkOwner::hook)) continue;
    std::optional<Deadline> one = first;
    for (std::size_t count = 0; one && count < kListedWorkMax; ++count) {
      parked.push_back(*one);
      one = parked_after(schema, tables, first, *one);
    }
  }
  const auto order = [](const Deadline& one) {
    return std::tuple(one.owner != WorkOwner::hook, one.at, std::string_view(one.key), std::string_view(one.table));
  };
  std::sort(parked.begin(), parked.end(), [&order](const Deadline& one, const Deadline& other) { return order(one) < order(other); });

  std::vector<FailedWork> all = FailedList(schema, tables).failed();
  for (const Deadline& one : parked) {
    const WorkKind kind = schema.kind_of_work(one.table);
    const std::string key_start = kind == WorkKind::timer ? one.key.substr(0, kSkippedKeyBytesMax) : "";
    all.push_back({id_of(one), kind, one.table, cause_of(one.reason), key_start, one});
  }
  return all;
}

std::optional<Deadline> first_deadline(const Schema& schema, const TableKeys& tables,
                                       const std::function<bool(const Deadline&)>& still_waits, const Deadline* after) {
  std::optional<Deadline> earliest;
  const std::string passed = after != nullptr ? key_of({after->at, after->table, after->key}) : std::string();
  const std::optional<std::string> found = tables.seek(schema.deadlines(), passed, lockstep::detail::Seek::after);
  if (DeadlineKey parts; found && lockstep::detail::decode(*found, parts)) {
    earliest = Deadline{std::get<0>(parts), std::move(std::get<1>(parts)), std::move(std::get<2>(parts))};
  }

  for (const Deadline& first : first_parked(schema, tables)) {
    if (still_waits(first)) continue;
    const std::optional<Deadline> parked = after != nullptr ? parked_after(schema, tables, first, *after) : first;
    if (parked && (!earliest || *parked < *earliest)) earliest = parked;
  }
  return earliest;
}

}  // namespace service

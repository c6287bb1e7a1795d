#include "core/service/state/deadlines.h"

#include <tuple>
#include <utility>

#include "core/service/schema.h"

namespace service::inline lockstep_internal {

namespace {

using DeadlineKey = std::tuple<lockstep::Time, std::string, std::string>;             // with the table and the key
using ParkedKey = std::tuple<std::string, std::string, lockstep::Time, std::string>;  // table, reason, deadline, key

std::optional<Deadline> parked_from(const Schema& schema, const Tables& tables, std::string_view first) {
  const std::optional<std::string> found = tables.seek(schema.parked(), first, lockstep::detail::Seek::at_or_after);
  ParkedKey parts;
  if (!found || !lockstep::detail::decode(*found, parts)) return std::nullopt;
  auto& [table, reason, at, key] = parts;
  return Deadline{at, std::move(table), std::move(key), std::move(reason)};
}

// The first one behind `after` that has the table and the reason of `first`.
std::optional<Deadline> parked_after(const Schema& schema, const Tables& tables, const Deadline& first, const Deadline& after) {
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

std::vector<Deadline> all_deadlines(const Schema& schema, const Tables& tables) {
  std::vector<Deadline> all;
  const auto waits = [](const Deadline& /*parked*/) { return true; };
  while (std::optional<Deadline> ready = first_deadline(schema, tables, waits, all.empty() ? nullptr : &all.back()))
    all.push_back(std::move(*ready));
  for (std::optional<Deadline> one = parked_from(schema, tables, {}); one; one = parked_from(schema, tables, key_of(all.back()) + '\0'))
    all.push_back(std::move(*one));
  return all;
}

std::vector<Deadline> first_parked(const Schema& schema, const Tables& tables) {
  std::vector<Deadline> firsts;
  if (tables.size(schema.parked()) == 0) return firsts;

  // A parked timer was due, so none has the last possible deadline.
  for (std::optional<Deadline> next = parked_from(schema, tables, {}); next;) {
    const Deadline& first = firsts.emplace_back(std::move(*next));
    next = parked_from(schema, tables, key_of({lockstep::Time::max(), first.table, {}, first.reason}));
  }
  return firsts;
}

std::optional<Deadline> first_deadline(const Schema& schema, const Tables& tables, const std::function<bool(const Deadline&)>& still_waits,
                                       const Deadline* after) {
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

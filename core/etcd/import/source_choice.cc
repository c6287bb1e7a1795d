#include "core/etcd/import/source_choice.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

namespace {

ImportSource source_from(const ImportReport::Log& log) {
  return {base::MemberId(log.member_id()), {base::Term(log.last_term()), base::LogIndex(log.last_index())}};
}

void set_log(ImportReport::Log& log, const ImportSource& source) {
  log.set_member_id(source.member.value());
  log.set_last_term(source.last.term.value());
  log.set_last_index(source.last.index.value());
}

bool is_better_source(const ImportSource& one, const ImportSource& other) {
  return one.last != other.last ? one.last > other.last : one.member < other.member;
}

base::Status check_report(const EtcdDirectory& own, base::MemberId peer, const ImportReport& report) {
  const wal::Identity& identity = own.log.identity;
  const auto refuse = [peer](const std::string& why) {
    return base::fail(base::Code::invalid, "member " + base::to_text(peer) + " " + why);
  };
  // An etcd that has had a leader is past its first term, and etcdutl writes entries of that term.
  if (report.has_seen_caller() && own.log.last.term <= base::Term(1)) {
    return refuse("still runs the cluster as it was before this directory was restored; stop and restore all members, and then start them");
  }
  if (report.has_seen_caller()) {
    return refuse(
        "has seen this member run lockstepd, so etcd's files here are outdated; remove this member from the cluster, delete its "
        "data directory, and add it again");
  }
  if (report.cluster_id() != identity.cluster.value() || (report.has_own() && report.own().member_id() != peer.value()))
    return refuse("is not what responds at its peer URL; give each member its own data directory, and the flags that etcd had");
  if (std::max(report.term(), report.own().last_term()) > kEtcdCounterMax) return refuse("reports an invalid term");
  if (!report.has_source() && (!report.has_own() || report.is_finished())) return refuse("sent an incomplete report");
  if (!report.has_source()) return {};
  // etcd ran again after that member had chosen, or an operator took the source back to etcd's files.
  const ImportSource source = source_from(report.source());
  const bool is_voter = !own.members.current.at(identity.member).is_learner;
  if (source.member != identity.member && (!is_voter || own.log.last <= source.last)) return {};
  return refuse(
      "belongs to an earlier import, which lacks this member's data; stop it, and take it back to etcd's files "
      "(docs/replace-etcd/migrating.md)");
}

using Voters = std::vector<const ImportReport*>;

base::MemberId id_of(const ImportReport& voter) { return base::MemberId(voter.own().member_id()); }
bool is_majority(std::size_t count, const Voters& voters) { return 2 * count > voters.size(); }

// Maps each voter to the other voters whose databases differ from its own, and to what differs.
using Differences = std::map<base::MemberId, std::map<base::MemberId, std::string_view>>;

// Returns nullopt while a report lacks values that a comparison needs.
std::optional<Differences> compare_voters(const Voters& voters) {
  const auto is_comparable = [](const ImportReport* voter) { return voter->has_database() && !voter->database().is_unreadable(); };
  Differences differences;
  for (const ImportReport* const one : voters) {
    auto& others = differences[id_of(*one)];
    for (const ImportReport* const other : voters) {
      if (one == other || !is_comparable(one) || !is_comparable(other)) continue;
      const DatabaseComparison comparison = compare_databases(*one, *other);
      if (!comparison.is_complete) return std::nullopt;
      if (!comparison.difference.empty()) others[id_of(*other)] = comparison.difference;
    }
  }
  return differences;
}

std::map<base::MemberId, std::string> rejected_voters(const Voters& voters, const Differences& differences) {
  std::map<base::MemberId, std::string> rejected;
  for (const ImportReport* const voter : voters) {
    const auto& others = differences.at(id_of(*voter));
    if (voter->database().is_unreadable()) rejected[id_of(*voter)] = "is unreadable";
    if (is_majority(others.size(), voters))
      rejected[id_of(*voter)] = "differs from the majority in its " + std::string(others.begin()->second);
  }
  return rejected;
}

// Says that the import cannot go on, because of `finding`.
std::unexpected<base::Error> no_trusted_database(const std::string& finding) {
  return base::fail(base::Code::invalid,
                    "no majority confirms a member's database: " + finding +
                        "; start etcd on all members, let them catch up, and replace any that fails or has wrong data (compare `etcdctl "
                        "endpoint hashkv --cluster`). If you know which member is right, you can import it alone with --force-new-cluster");
}

std::unexpected<base::Error> no_trusted_database(base::MemberId one, base::MemberId other, std::string_view difference) {
  return no_trusted_database("members " + base::to_text(one) + " and " + base::to_text(other) + " have different " +
                             std::string(difference));
}

// Returns the source, and fills `rejected`. Requires: all voters have reported, and none has begun its import.
base::Result<std::optional<ImportSource>> elect(const Voters& voters, std::map<base::MemberId, std::string>& rejected) {
  const std::optional<Differences> differences = compare_voters(voters);
  if (!differences) return std::nullopt;
  rejected = rejected_voters(voters, *differences);
  for (const auto& [one, others] : *differences) {
    for (const auto& [other, difference] : others) {
      if (!rejected.contains(one) && !rejected.contains(other)) return no_trusted_database(one, other, difference);
    }
  }

  std::vector<ImportSource> logs;
  for (const ImportReport* const voter : voters) logs.push_back(source_from(voter->own()));
  std::sort(logs.begin(), logs.end(), is_better_source);
  const auto source = std::find_if(logs.begin(), logs.end(), [&](const ImportSource& log) { return !rejected.contains(log.member); });
  // A member of an earlier build compares nothing, and expects the best log to be the source.
  const bool has_earlier_build = std::any_of(voters.begin(), voters.end(), [](const auto* voter) { return !voter->has_database(); });
  const auto is_covered = [&](const ImportSource& log) { return log.last <= source->last; };
  const bool may_be_source = source != logs.end() && (source == logs.begin() || !has_earlier_build) &&
                             is_majority(static_cast<std::size_t>(std::count_if(logs.begin(), logs.end(), is_covered)), voters);
  if (may_be_source) return ImportSource{source->member, logs.front().last};
  return no_trusted_database("that of member " + base::to_text(logs.front().member) + ", which has the most up-to-date log, " +
                             rejected.at(logs.front().member));
}

}  // namespace

ImportReport own_report(const EtcdLog& log, DatabaseReport database, const std::optional<ImportSource>& claim) {
  ImportReport report;
  report.set_cluster_id(log.identity.cluster.value());
  set_log(*report.mutable_own(), {log.identity.member, log.last});
  report.set_term(log.term.value());
  if (claim) set_log(*report.mutable_source(), *claim);
  *report.mutable_database() = std::move(database);
  return report;
}

base::Result<SourceChoice> choose_source(const EtcdDirectory& own, const ImportReports& reports) {
  const base::MemberId self = own.log.identity.member;
  ASSERT(reports.contains(self));
  SourceChoice choice{std::nullopt, std::max(own.log.term, own.log.last.term), {}};
  Voters voters;
  bool has_begun = false;
  std::optional<ImportSource> finished;
  for (const auto& [id, member] : own.members.current) {
    const auto found = reports.find(id);
    if (found == reports.end() || (!found->second.has_cluster_id() && !found->second.has_seen_caller())) {
      if (!member.is_learner) choice.missing.push_back(id);
      continue;
    }
    const ImportReport& report = found->second;
    if (base::Status checked = check_report(own, id, report); !checked) return base::fail(checked.error());
    choice.term = std::max({choice.term, base::Term(report.term()), base::Term(report.own().last_term())});
    if (report.is_finished()) finished = source_from(report.source());
    has_begun |= report.has_source();
    if (!member.is_learner) voters.push_back(&report);
  }
  // As in the bootstrap check (core/peer/bootstrap_check.h), a majority must confirm that this member has never run.
  if (finished && choice.missing.size() < voters.size()) choice.source = finished;
  if (has_begun || !choice.missing.empty() || own.members.current.at(self).is_learner) return choice;

  const base::Result<std::optional<ImportSource>> elected = elect(voters, choice.rejected);
  if (!elected) return base::fail(elected.error());
  if (*elected && (*elected)->member == self) choice.source = *elected;
  return choice;
}

}  // namespace etcd

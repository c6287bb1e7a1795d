#include "core/etcd/import/source_choice.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

namespace etcd {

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
  if (report.has_seen_caller()) {
    return refuse(
        "has seen this member run lockstepd, so etcd's files here are outdated; remove this member from the cluster, delete its "
        "data directory, and add it again");
  }
  if (report.cluster_id() != identity.cluster.value() || (report.has_own() && report.own().member_id() != peer.value()))
    return refuse("is not what responds at its peer URL; give each member its own data directory, and the flags that etcd had");
  if (report.term() > kEtcdCounterMax) return refuse("reports an invalid term");
  if (!report.has_source()) return {};
  // etcd ran again after that member had chosen, or an operator took the source back to etcd's files.
  const ImportSource source = source_from(report.source());
  const bool is_voter = !own.members.current.at(identity.member).is_learner;
  if (source.member != identity.member && (!is_voter || own.log.last <= source.last)) return {};
  return refuse(
      "belongs to an earlier import, which lacks this member's data; stop it, and take it back to etcd's files "
      "(docs/operating/migrating.md)");
}

}  // namespace

ImportReport own_report(const EtcdLog& log, const std::optional<ImportSource>& claim) {
  ImportReport report;
  report.set_cluster_id(log.identity.cluster.value());
  set_log(*report.mutable_own(), {log.identity.member, log.last});
  report.set_term(log.term.value());
  if (claim) set_log(*report.mutable_source(), *claim);
  return report;
}

base::Result<SourceChoice> choose_source(const EtcdDirectory& own, const std::map<base::MemberId, ImportReport>& reports) {
  const ImportSource self{own.log.identity.member, own.log.last};
  SourceChoice choice{std::nullopt, std::max(own.log.term, own.log.last.term), {}};
  bool is_best = !own.members.current.at(self.member).is_learner;
  std::optional<ImportSource> finished;
  std::size_t voters = 0;
  for (const auto& [id, member] : own.members.current) {
    voters += member.is_learner ? 0 : 1;
    const auto found = reports.find(id);
    if (found == reports.end() || (!found->second.has_cluster_id() && !found->second.has_seen_caller())) {
      if (id != self.member && !member.is_learner) choice.missing.push_back(id);
      continue;
    }
    const ImportReport& report = found->second;
    if (base::Status checked = check_report(own, id, report); !checked) return base::fail(checked.error());
    choice.term = std::max(choice.term, base::Term(report.term()));
    if (report.is_finished()) finished = source_from(report.source());
    if (report.has_source() || (!member.is_learner && is_better_source(source_from(report.own()), self))) is_best = false;
  }
  if (is_best && choice.missing.empty()) choice.source = self;
  // As in the bootstrap check (core/peer/bootstrap_check.h), a majority must confirm that this member has never run.
  if (finished && 2 * choice.missing.size() < voters) choice.source = finished;
  return choice;
}

}  // namespace etcd

#include "apps/lockstep/doctor/facts.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "apps/lockstep/bench/options.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "io/address.h"

namespace lockstep {

namespace {

// Whether two URLs name the same address. `http://` is optional.
bool is_same_url(const std::string& one, const std::string& other) {
  if (one == other) return true;
  const std::optional<io::Address> a = parse_address(one);
  const std::optional<io::Address> b = parse_address(other);
  return a && b && *a == *b;
}

// Prefers an endpoint that serves metrics, and then one that the operator named.
bool is_preferred(const ProbeResult& one, const ProbeResult& other) {
  if (one.metrics.is_empty() != other.metrics.is_empty()) return other.metrics.is_empty();
  return one.is_given && !other.is_given;
}

MemberFacts facts_of(const ListedMember& listed, const std::vector<ProbeResult>& answers) {
  MemberFacts facts;
  facts.listed = listed;
  for (const ProbeResult& answer : answers) {
    if (answer.failure.empty() && answer.status.member == listed.id) {
      if (!facts.answer || is_preferred(answer, *facts.answer)) facts.answer = answer;
      continue;
    }
    const bool is_its = std::ranges::any_of(listed.client_urls, [&answer](const std::string& url) { return is_same_url(url, answer.url); });
    if (is_its) (answer.failure.empty() ? facts.foreign : facts.silent).push_back(answer);
  }
  return facts;
}

}  // namespace

std::vector<MemberFacts> members_of(const std::vector<ProbeResult>& answers) {
  const ProbeResult* newest = nullptr;
  for (const ProbeResult& answer : answers) {
    if (!answer.failure.empty() || answer.members.empty()) continue;
    if (newest == nullptr || answer.status.applied > newest->status.applied) newest = &answer;
  }
  std::vector<MemberFacts> members;
  if (newest == nullptr) return members;
  for (const ListedMember& listed : newest->members) members.push_back(facts_of(listed, answers));
  return members;
}

std::vector<MemberFacts> members_without_list(const std::vector<ProbeResult>& answers) {
  std::vector<MemberFacts> members;
  bool has_response = false;
  for (const ProbeResult& answer : answers) {
    MemberFacts member;
    member.listed = {answer.status.member, answer.url, {}, {answer.url}, answer.status.is_learner};
    if (answer.failure.empty()) member.answer = answer;
    else member.silent = {answer};
    has_response = has_response || member.answer;
    members.push_back(std::move(member));
  }
  return has_response ? members : std::vector<MemberFacts>();
}

std::optional<StatusFacts> status_in(const Metrics& metrics) {
  const auto count = [&metrics](std::string_view name) {
    return static_cast<std::uint64_t>(std::max(metrics.value(name).value_or(0), 0.0));
  };
  const auto label = [&metrics](std::string_view name, std::string_view of) {
    const std::vector<Metrics::Sample>& samples = metrics.all(name);
    return samples.empty() ? std::string() : std::string(samples[0].label(of));
  };
  const auto number = [](const std::string& text) { return base::leading_number<std::uint64_t>(text, 16).value_or(0); };
  StatusFacts status;
  status.member = number(label("etcd_server_id", "server_id"));
  if (status.member == 0) return std::nullopt;
  status.leader = count("etcd_server_is_leader") > 0 ? status.member : count("etcd_server_has_leader") > 0 ? kSomeLeader : 0;
  status.version = label("etcd_server_version", "server_version");
  status.committed = count("etcd_server_proposals_committed_total");
  status.applied = count("etcd_server_proposals_applied_total");
  status.revision = static_cast<std::int64_t>(count("etcd_debugging_mvcc_current_revision"));
  status.store_bytes = count("etcd_mvcc_db_total_size_in_bytes");
  status.used_bytes = count("etcd_mvcc_db_total_size_in_use_in_bytes");
  status.quota_bytes = static_cast<std::int64_t>(count("etcd_server_quota_backend_bytes"));
  status.is_learner = count("etcd_server_is_learner") > 0;
  for (const Metrics::Sample& alarm : metrics.all("etcd_debugging_server_alarms")) {
    if (alarm.value <= 0) continue;
    status.errors.push_back("memberID:" + std::to_string(number(std::string(alarm.label("server_id")))) +
                            " alarm:" + std::string(alarm.label("alarm_type")));
  }
  return status;
}

std::optional<ServiceFacts> service_in(const Metrics& metrics) {
  const std::vector<Metrics::Sample>& info = metrics.all("lockstep_service_info");
  if (info.empty()) return std::nullopt;
  return ServiceFacts{std::string(info[0].label("service")), std::string(info[0].label("version"))};
}

const ServiceFacts* service_of(const ClusterFacts& facts) {
  const ServiceFacts* found = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (member.answer && member.answer->service && (found == nullptr || found->name.empty())) found = &*member.answer->service;
  }
  return found;
}

// Status reports alarms as text, such as `memberID:123 alarm:NOSPACE`, and works without a quorum.
std::set<ActiveAlarm> alarms_of(const ClusterFacts& facts) {
  std::set<ActiveAlarm> alarms;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    for (const std::string& error : member.answer->status.errors) {
      constexpr std::string_view kKind = "alarm:";
      constexpr std::string_view kMember = "memberID:";
      const std::size_t kind_at = error.find(kKind);
      if (kind_at == std::string::npos) continue;
      const std::string_view kind = std::string_view(error).substr(kind_at + kKind.size());
      ActiveAlarm alarm{0, std::string(kind.substr(0, kind.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ")))};
      if (const std::size_t at = error.find(kMember); at != std::string::npos) {
        alarm.member = base::leading_number<std::uint64_t>(error.substr(at + kMember.size())).value_or(0);
      }
      alarms.insert(std::move(alarm));
    }
  }
  return alarms;
}

std::string name_of(const ListedMember& member) { return member.name.empty() ? base::hex(member.id) : member.name; }

}  // namespace lockstep

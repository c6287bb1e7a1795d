#include "apps/lockstep/doctor/rules.h"

#include <algorithm>
#include <optional>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/bench/options.h"
#include "core/base/text.h"
#include "io/real/data_directory.h"

namespace lockstep {

namespace {

constexpr void (*kRules[])(const ClusterFacts&, Findings&) = {
    &judge_members, &judge_membership,   &judge_addresses, &judge_store,   &judge_process, &judge_agreement,
    &judge_speed,   &judge_certificates, &judge_listeners, &judge_standby, &judge_crashes, &judge_work,
};

// The administration sockets that have responded, or else all endpoints. A command would stop at the first endpoint that refuses it.
std::string admin_endpoints(const ClusterFacts& facts) {
  std::vector<std::string> sockets;
  for (const MemberFacts& member : facts.members) {
    const std::optional<io::Address> address = member.answer ? parse_address(member.answer->url) : std::nullopt;
    if (address && address->host.ends_with("/" + std::string(io::real::kAdminSocketName))) sockets.push_back(address->host);
  }
  return sockets.empty() ? all_endpoints(facts) : base::joined(sockets, ",");
}

}  // namespace

Findings judge(const ClusterFacts& facts) {
  Findings findings;
  for (const auto rule : kRules) rule(facts, findings);
  std::stable_sort(findings.begin(), findings.end(), [](const Finding& a, const Finding& b) { return a.cause < b.cause; });
  return findings;
}

std::string command(const ClusterFacts& facts, std::string_view words, std::string_view endpoints) {
  std::string url(endpoints);
  if (service_of(facts) != nullptr) {
    return "lockstep " + std::string(words) + " --endpoints=" + runs::shell_word(url.empty() ? admin_endpoints(facts) : url) +
           facts.tool_flags;
  }
  for (const MemberFacts& member : facts.members) {
    if (url.empty() && member.answer) url = member.answer->url;
  }
  return "etcdctl" + facts.tool_flags + " --endpoints=" + runs::shell_word(url) + " " + std::string(words);
}

std::string show_status(const ClusterFacts& facts) {
  return command(facts, service_of(facts) != nullptr ? "status" : "endpoint status -w table", all_endpoints(facts));
}

std::string all_endpoints(const ClusterFacts& facts) {
  std::vector<std::string> urls;
  for (const MemberFacts& member : facts.members) {
    if (member.answer) urls.push_back(member.answer->url);
  }
  return base::joined(urls, ",");
}

bool is_on_this_machine(std::string_view url) {
  const std::optional<io::Address> address = parse_address(url);
  if (!address) return false;
  return io::is_unix_socket(*address) || address->host == "localhost" || address->host == "::1" || address->host.starts_with("127.");
}

bool is_ours(const ProbeResult& answer) { return answer.service || answer.metrics.value("lockstep_feature_level").has_value(); }

std::string unit_of(const ClusterFacts& facts) {
  if (facts.members.empty()) return "PROGRAM";
  if (service_of(facts) != nullptr) {
    for (const MemberFacts& member : facts.members) {
      if (!member.answer || member.answer->command_line.empty()) continue;
      const std::string& path = member.answer->command_line[0];
      return runs::shell_word(path.substr(path.rfind('/') + 1));
    }
    return "PROGRAM";
  }
  const auto is_etcd = [](const ProbeResult& answer) { return !answer.metrics.is_empty() && !is_ours(answer); };
  return std::ranges::any_of(facts.answers, is_etcd) ? "etcd" : "lockstepd";
}

std::uint64_t newest_index(const ClusterFacts& facts) {
  std::uint64_t newest = 0;
  for (const MemberFacts& member : facts.members) {
    if (member.answer) newest = std::max(newest, member.answer->status.committed);
  }
  return newest;
}

const ProbeResult* most_applied(const ClusterFacts& facts) {
  const ProbeResult* found = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (member.answer && (found == nullptr || member.answer->status.applied > found->status.applied)) found = &*member.answer;
  }
  return found;
}

}  // namespace lockstep

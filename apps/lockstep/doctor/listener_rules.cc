// Rules for certificates and access control.
#include <algorithm>
#include <set>

#include "apps/lib/runs/time_text.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

using io::real::tls::Validity;

constexpr std::int64_t kDay = 86400;
constexpr std::int64_t kDaysLeftMin = 14;
// Some certificates are valid for one day and renewed hourly. So a certificate expires soon only when less than a fifth of its lifetime is
// left.
constexpr std::int64_t kLifeShare = 5;
constexpr std::string_view kExpired = "certificate has expired";

std::string left_text(std::int64_t seconds) {
  return seconds >= 2 * kDay ? base::format("{} days", seconds / kDay) : base::format("{} hours", seconds / 3600);
}

void judge_one(const ClusterFacts& facts, const Validity& one, const std::string& whose, const std::vector<std::string>& members,
               std::string_view todo, Findings& findings) {
  const std::int64_t left = one.ends - facts.now;
  if (one.ends == 0 || left >= std::min(kDaysLeftMin * kDay, (one.ends - one.begins) / kLifeShare)) return;
  const std::string seen = "`" + one.name + "` is valid until " + runs::minute_text(one.ends);
  const bool has_ended = left <= 0;
  findings.push_back({has_ended ? Cause::certificate_ended : Cause::certificate_ends,
                      has_ended ? "A certificate " + whose + " has expired" : "A certificate " + whose + " expires in " + left_text(left),
                      members,
                      seen,
                      std::string(todo),
                      {}});
}

// An expired certificate fails the handshake, so the error message is the only evidence.
void judge_failures(const ClusterFacts& facts, Findings& findings) {
  std::vector<std::string> seen;
  for (const ProbeResult& answer : facts.answers) {
    if (answer.failure.contains(kExpired)) seen.push_back(answer.url + ": " + answer.failure);
  }
  if (seen.empty()) return;
  findings.push_back(
      {Cause::certificate_ended,
       "A member's certificate has expired, so clients reject it",
       {},
       base::joined(seen, "; "),
       "Issue a new certificate and replace the member's --cert-file and --key-file. New connections use it without a restart",
       {}});
}

void judge_open(const ClusterFacts& facts, Findings& findings) {
  const auto is_off = [](const MemberFacts& member) { return member.answer && member.answer->has_auth == false; };
  const bool is_service = service_of(facts) != nullptr;
  const bool has_no_users = is_service || std::ranges::any_of(facts.members, is_off);
  std::vector<std::string> open;
  std::vector<std::string> pages;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || is_on_this_machine(member.answer->url) || facts.shows_certificate) continue;
    const std::string& url = member.answer->url;
    if (has_no_users) open.push_back(url);
    const bool is_plain = url.starts_with("http://");
    if (member.answer->has_profiles) pages.push_back(url + "/debug/pprof/");
    else if (is_plain && !has_no_users && !member.answer->metrics.is_empty()) pages.push_back(url + "/metrics");
  }
  if (!open.empty() && is_service) {
    findings.push_back({Cause::open_to_all,
                        "Anyone who can reach the members can call the service",
                        {},
                        "no client certificate is required at " + base::joined(open),
                        "Restrict these ports to your clients, or serve them with TLS and start the members with --client-cert-auth and "
                        "--trusted-ca-file",
                        {}});
  } else if (!open.empty()) {
    findings.push_back({Cause::open_to_all,
                        "Anyone who can reach the members can read and delete all keys",
                        {},
                        "authentication is disabled, and no client certificate is required at " + base::joined(open),
                        "Restrict these ports to your clients, start the members with --client-cert-auth and --trusted-ca-file, or "
                        "enable authentication",
                        {command(facts, "auth enable")}});
  }
  if (!pages.empty()) {
    findings.push_back(
        {Cause::open_pages,
         "Profiling or metrics endpoints are open to anyone who can reach the members",
         {},
         base::joined(pages),
         "Remove --enable-pprof, and serve metrics with --listen-metrics-urls on an address that only your monitoring can reach",
         {}});
  }
}

}  // namespace

void judge_certificates(const ClusterFacts& facts, Findings& findings) {
  judge_failures(facts, findings);
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    const std::string name = name_of(member.listed);
    for (const Validity& one : member.answer->certificates) {
      judge_one(facts, one, "of " + name, {name},
                "Issue a new certificate and replace the member's --cert-file and --key-file. New connections use it without a restart",
                findings);
    }
  }
  for (const Validity& one : facts.own_certificates) {
    judge_one(facts, one, "that this tool presents", {}, "Issue a new certificate for --cert and --key", findings);
  }
}

void judge_listeners(const ClusterFacts& facts, Findings& findings) {
  judge_open(facts, findings);
  const bool lacks_list = !facts.has_list && !facts.is_closed_standby && !facts.members.empty();
  if (lacks_list && service_of(facts) != nullptr) {
    findings.push_back({Cause::user_needed,
                        "The service has an authenticator: without credentials, only the metrics of the given endpoints can be checked",
                        {},
                        "no endpoint returned the member list",
                        "Pass a token that the service accepts, or a certificate whose name is in its --admin-names",
                        {"lockstep doctor ENDPOINTS --auth-jwt-token TOKEN"}});
  } else if (lacks_list) {
    findings.push_back({Cause::user_needed,
                        "Authentication is enabled: without a user, only the metrics of the given endpoints can be checked",
                        {},
                        "no endpoint returned the member list",
                        "Pass --user. A login needs a leader, so if the cluster has none, pass the endpoints of all members",
                        {"lockstep doctor ENDPOINTS --user NAME:PASSWORD"}});
  }
  std::set<std::string> failures;
  for (const ProbeResult& answer : facts.answers) {
    if (!answer.login_failure.empty()) failures.insert(answer.login_failure);
  }
  for (const std::string& failure : failures) {
    findings.push_back({Cause::login_refused, "The user could not log in", {}, failure, "Check --user and --password", {}});
  }
}

}  // namespace lockstep

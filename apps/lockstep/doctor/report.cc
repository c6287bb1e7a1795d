#include "apps/lockstep/doctor/report.h"

#include <algorithm>

#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

constexpr std::size_t kReportWidth = 110;
constexpr std::string_view kIndent = "          ";
constexpr std::string_view kLookedAt =
    "availability, leader, voters, alarms, quotas, disks, peer connections, file descriptors, versions, clocks, certificates";

std::string_view colour_of(Severity severity) {
  switch (severity) {
    case Severity::broken: return "\x1b[1;31m";
    case Severity::at_risk: return "\x1b[1;33m";
    case Severity::advice: return "\x1b[1m";
  }
  return "";
}

std::string coloured(std::string_view text, std::string_view colour, bool has_colours) {
  return has_colours ? std::string(colour) + std::string(text) + "\x1b[0m" : std::string(text);
}

// Formats a label such as `seen` and its text, wrapped to the width of a terminal.
std::string paragraph(std::string_view title, const std::string& text) {
  std::string line = "   " + std::string(title);
  line.resize(kIndent.size(), ' ');
  std::string out;
  std::size_t line_begin = 0;
  out += line;
  const std::string words = printable(text);
  for (std::size_t at = 0; at < words.size();) {
    const std::size_t end = std::min(words.find(' ', at), words.size());
    const bool is_first = out.size() - line_begin == kIndent.size();
    if (!is_first && out.size() - line_begin + 1 + end - at > kReportWidth) {
      out.append("\n").append(kIndent);
      line_begin = out.size() - kIndent.size();
    } else if (!is_first) {
      out += ' ';
    }
    out.append(words, at, end - at);
    at = end + 1;
  }
  return out + "\n";
}

std::string text_of(const Finding& finding, std::size_t number, bool has_colours) {
  const Severity severity = severity_of(finding.cause);
  std::string out = base::format("\n{}. {}: ", number, to_text(severity));
  out += coloured(printable(finding.what), colour_of(severity), has_colours) + "\n";
  if (!finding.members.empty()) out += paragraph("on", base::joined(finding.members));
  if (!finding.seen.empty()) out += paragraph("seen", finding.seen);
  out += paragraph("do", finding.todo);
  for (const std::string& one : finding.commands) out.append(kIndent).append("  ").append(printable(one)).append("\n");
  return out;
}

std::string leader_name(const ClusterFacts& facts) {
  for (const MemberFacts& member : facts.members) {
    if (member.answer && member.answer->status.leader == member.listed.id) return name_of(member.listed);
  }
  return "not visible from here";
}

std::string verdict(const ClusterFacts& facts, const Findings& findings, bool has_colours) {
  if (!is_healthy(findings)) {
    const Severity severity = severity_of(findings[0].cause);
    const std::string text = std::string(to_text(severity)) + ": " + printable(findings[0].what);
    return coloured(text, colour_of(severity), has_colours) + "\n";
  }
  const std::size_t count = facts.members.size();
  const ServiceFacts* const service = service_of(facts);
  const std::string of = service == nullptr || service->name.empty() ? "" : " of " + service->name + " version " + service->version;
  return printable(base::format("healthy: {} member{}{}, the leader is {}", count, count == 1 ? "" : "s", of, leader_name(facts))) + "\n";
}

// Lists the endpoints that were probed, and the checks that were skipped.
std::string scope(const ClusterFacts& facts) {
  std::string out = "\nChecked " + std::string(kLookedAt) + ".\n";
  if (const ServiceFacts* const service = service_of(facts); service != nullptr && !service->name.empty()) {
    out += "The cluster runs the service " + printable(service->name) + ".\n";
  }
  std::vector<std::string> given;
  std::vector<std::string> found;
  for (const ProbeResult& answer : facts.answers) (answer.is_given ? given : found).push_back(answer.url);
  out += "Queried " + printable(base::joined(given)) +
         (found.empty() ? "" : " and, from the member list, " + printable(base::joined(found))) + ".\n";
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || member.answer->pages_failure.empty()) continue;
    out += printable("Could not read the metrics of " + name_of(member.listed) + " (" + member.answer->url + "/metrics: " +
                     member.answer->pages_failure + "), so its disk, peer connections and file descriptors were not checked.") +
           "\n";
  }
  return out;
}

Json json_of(const ProbeResult& answer) {
  Json out{{"url", answer.url}};
  if (!answer.failure.empty()) {
    out["failure"] = answer.is_mute ? "accepts connections but does not respond" : answer.failure;
    return out;
  }
  const StatusFacts& status = answer.status;
  out["cluster"] = base::hex(status.cluster);
  out["version"] = status.version;
  if (answer.service && !answer.service->name.empty()) {
    out["service"] = answer.service->name;
    out["serviceVersion"] = answer.service->version;
  }
  out["leader"] = base::hex(status.leader);
  out["term"] = status.term;
  out["revision"] = status.revision;
  out["committed"] = status.committed;
  out["applied"] = status.applied;
  out["storeBytes"] = status.store_bytes;
  out["usedBytes"] = status.used_bytes;
  out["quotaBytes"] = status.quota_bytes;
  out["errors"] = status.errors;
  if (answer.clock_offset) out["clockOffsetSeconds"] = *answer.clock_offset;
  if (!answer.pages_failure.empty()) out["pagesFailure"] = answer.pages_failure;
  for (const io::real::tls::Validity& one : answer.certificates) out["certificates"].push_back({{"name", one.name}, {"ends", one.ends}});
  return out;
}

}  // namespace

std::string printable(std::string_view text) {
  std::string out;
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte < 0x20 || byte == 0x7f) out += base::format("\\x{:02x}", unsigned{byte});
    else out += letter;
  }
  return out;
}

bool is_healthy(const Findings& findings) {
  return std::ranges::all_of(findings, [](const Finding& one) { return severity_of(one.cause) == Severity::advice; });
}

std::string text_of(const ClusterFacts& facts, const Findings& findings, bool has_colours) {
  std::string out = verdict(facts, findings, has_colours);
  std::size_t number = 0;
  for (const Finding& finding : findings) out += text_of(finding, ++number, has_colours);
  return out + scope(facts);
}

Json json_of(const Findings& findings) {
  Json out = Json::array();
  for (const Finding& finding : findings) {
    out.push_back({{"cause", to_text(finding.cause)},
                   {"severity", to_text(severity_of(finding.cause))},
                   {"what", finding.what},
                   {"members", finding.members},
                   {"seen", finding.seen},
                   {"do", finding.todo},
                   {"commands", finding.commands}});
  }
  return out;
}

Json json_of(const ClusterFacts& facts) {
  Json out = Json::array();
  for (const MemberFacts& member : facts.members) {
    Json one{{"id", base::hex(member.listed.id)},       {"name", member.listed.name},
             {"isLearner", member.listed.is_learner},   {"peerURLs", member.listed.peer_urls},
             {"clientURLs", member.listed.client_urls}, {"answers", member.answer.has_value()}};
    if (member.answer) one["status"] = json_of(*member.answer);
    for (const ProbeResult& silent : member.silent) one["silent"].push_back(json_of(silent));
    out.push_back(std::move(one));
  }
  return out;
}

std::string json_text(const ClusterFacts& facts, const Findings& findings) {
  const std::string_view verdict = is_healthy(findings) ? "healthy" : to_text(severity_of(findings[0].cause));
  Json out{{"verdict", verdict}, {"findings", json_of(findings)}, {"members", json_of(facts)}};
  if (const ServiceFacts* const service = service_of(facts); service != nullptr && !service->name.empty()) out["service"] = service->name;
  return dumped(out);
}

}  // namespace lockstep

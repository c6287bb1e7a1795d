#include "apps/lockstep/replay/replay_text.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "apps/lockstep/client/value_output.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace lockstep {
namespace {

// Returns a text such as `1 key` or `2 keys`.
std::string counted(std::uint64_t count, std::string_view word) {
  return std::to_string(count).append(" ").append(word).append(count == 1 ? "" : "s");
}

// The files may contain any bytes, so replace control characters.
std::string printable(std::string text) {
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < ' ' || c == '\x7f') c = '?';
  }
  return text;
}

std::string line(std::string_view title, const std::string& text) {
  constexpr std::size_t kWidth = 12;
  std::string out(title);
  out.resize(std::max(out.size(), kWidth), ' ');
  return out + printable(text) + "\n";
}

// Returns a text such as `m1 (8e9e05c52164694d)`.
std::string member_label(const ReplayFacts& facts, const std::string& id) {
  if (id.empty()) return "no candidate";
  const auto name = facts.state.names.find(id);
  return name == facts.state.names.end() ? id : name->second + " (" + id + ")";
}

std::uint64_t count_log_voters(const LogFacts& log) {
  return static_cast<std::uint64_t>(std::ranges::count_if(log.group, [](const GroupFact& one) { return !one.is_learner; }));
}

bool is_learner(const LogFacts& log) {
  return std::ranges::any_of(log.group, [&](const GroupFact& one) { return one.id == log.member && one.is_learner; });
}

std::string group_lines(const ReplayFacts& facts) {
  if (!facts.log.group_failure.empty())
    return line("cluster", facts.log.cluster + "; cannot read its membership: " + facts.log.group_failure);
  std::string out = line("cluster", facts.log.cluster + ", " + counted(facts.log.group.size(), "member") +
                                        (facts.log.is_changing ? "; a membership change is in progress" : ""));
  for (const GroupFact& one : facts.log.group) {
    out += line("", member_label(facts, one.id) + " " + base::joined(one.peer_urls) + (one.is_learner ? ", a learner" : "") +
                        (one.id == facts.log.member ? ", this member" : ""));
  }
  return out;
}

std::string log_lines(const ReplayFacts& facts) {
  const LogFacts& log = facts.log;
  std::string out = line("vote", "term " + std::to_string(log.term) + ", voted for " + member_label(facts, log.voted_for));
  const std::string entries = log.first > log.last
                                  ? "no entries after index " + std::to_string(log.last)
                                  : base::format("entries {} to {}, the last of term {}", log.first, log.last, log.last_term);
  return out + line("WAL", entries + "; committed at least up to " + std::to_string(log.committed));
}

std::string state_lines(const Replay& replay) {
  const StateFacts& state = replay.facts.state;
  const std::uint64_t behind = replay.facts.log.last - std::min(replay.facts.log.last, state.applied);
  std::string applied = "applied up to " + std::to_string(state.applied);
  if (is_alone(replay.facts.log)) applied += ", the whole WAL";
  else if (replay.end == LogEnd::as_committed) applied += ", the whole WAL as if it were committed";
  else if (behind > 0)
    applied += "; " + std::to_string(behind) + (behind == 1 ? " later entry is" : " later entries are") +
               " not known to be committed (--as-committed applies them)";
  std::string out = line("state", applied);
  out += line("", "revision " + std::to_string(state.revision) +
                      (state.compacted > 0 ? ", compacted up to " + std::to_string(state.compacted) : ""));
  out += line("", counted(state.keys, "key") + ", " + counted(state.leases, "lease") + ", " + counted(state.users, "user") + ", " +
                      counted(state.roles, "role") + ", authentication is " + (state.is_auth_enabled ? "on" : "off"));
  out += line("", state.alarms.empty() ? "no alarm" : "alarms: " + base::joined(state.alarms));
  out += line(
      "", as_size(static_cast<std::uint64_t>(state.bytes)) + ", " + as_size(static_cast<std::uint64_t>(state.bytes_in_use)) + " in use");
  out += line("", "cluster version " + (state.cluster_version.empty() ? "not decided" : state.cluster_version) + ", feature level " +
                      std::to_string(state.feature_level));
  return out;
}

}  // namespace

std::string answer_of(const Replay& replay) {
  const Start& start = replay.start;
  switch (start.end) {
    case StartEnd::serves: return "the member starts and serves clients";
    case StartEnd::waits: {
      if (is_learner(replay.facts.log))
        return "the member opens its files and waits for a leader: it is a learner, and serves once a leader reaches it";
      const std::uint64_t voters = count_log_voters(replay.facts.log);
      return "the member opens its files and waits for its peers: it needs a quorum of " + std::to_string(voters / 2 + 1) + " of " +
             counted(voters, "voter") + " before it serves";
    }
    case StartEnd::refuses: return "the member refuses to run: " + start.why;
    case StartEnd::removed: return "the member exits: " + start.why;
    case StartEnd::crashes: return "the member crashes: " + start.why;
    case StartEnd::unfinished: return "the member is still running at the requested turn";
  }
  ASSERT(false && "an end outside the enumeration");
  return {};
}

std::string text_of(const Replay& replay) {
  const ReplayFacts& facts = replay.facts;
  std::string out = line("start", answer_of(replay));
  out += line("", "ran for " + std::to_string(replay.start.turns) + " turns, digest " + base::to_text(replay.start.digest));
  out += line("directory",
              replay.directory + ", " + counted(replay.copy.file_count, "file") + ", " + as_size(replay.copy.bytes) + "; not modified");
  if (!facts.log.failure.empty()) return out + line("WAL", "cannot be read, so no further details are available");
  out += line("member", member_label(facts, facts.log.member) + (facts.state.is_removed ? ", removed from its cluster" : ""));
  out += group_lines(facts) + log_lines(facts);
  if (!facts.state.failure.empty())
    return out + line("state", facts.state.failure == replay.start.why ? "cannot be read, for the reason above"
                                                                       : "cannot be read: " + facts.state.failure);
  return out + state_lines(replay);
}

std::string json_text(const Replay& replay, WithLog log) {
  FactsJson json;
  json["directory"] = replay.directory;
  json["files"] = replay.copy.file_count;
  json["bytes"] = replay.copy.bytes;
  json["start"] = {{"end", to_text(replay.start.end)},
                   {"why", replay.start.why},
                   {"turns", replay.start.turns},
                   {"simulatedNanoseconds", replay.start.simulated.count()},
                   {"digest", base::to_text(replay.start.digest)}};
  json["asCommitted"] = replay.end == LogEnd::as_committed;
  json["log"] = json_of(replay.facts.log);
  json["state"] = json_of(replay.facts.state);
  if (log == WithLog::yes) json["lines"] = replay.start.log;
  return json.dump(2, ' ', false, FactsJson::error_handler_t::replace) + "\n";
}

}  // namespace lockstep

#include "sim/node/checks/status_oracle.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "core/base/format.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kNoLeaderError = "etcdserver: no leader";
constexpr std::string_view kAlarmWord = "alarm:";

std::string differing(std::string_view what, std::uint64_t told, std::uint64_t right) {
  return base::format("{} is {} instead of {}", what, told, right);
}

// The alarms in etcd's format (behaviour reference §8.1).
std::set<std::string> errors_of(const ModelAlarms& alarms) {
  std::set<std::string> out;
  for (const auto& [kind, member] : alarms) {
    const std::string of_whom = member == 0 ? "" : "memberID:" + std::to_string(member) + " ";
    out.insert(of_whom + std::string(kAlarmWord) + etcdserverpb::AlarmType_Name(kind));
  }
  return out;
}

}  // namespace

void StatusOracle::on_status(std::uint32_t machine, const etcdserverpb::StatusResponse& status) {
  const std::string wrong = wrong_in(machine, status);
  if (wrong.empty()) return;
  findings_.safety(kName, "the status of " + member_name(machine) + " with " + std::to_string(status.raftappliedindex()) +
                              " entries applied is wrong: " + wrong);
}

std::string StatusOracle::wrong_in(std::uint32_t machine, const etcdserverpb::StatusResponse& status) const {
  const base::MemberId member(status.header().member_id());
  if (!roster_.is_started_for(machine, member)) return "the header names member ID " + to_text(member);
  if (status.dbsizeinuse() > status.dbsize()) return "dbSizeInUse exceeds dbSize";
  const base::LogIndex applied(status.raftappliedindex());
  if (status.raftappliedindex() > status.raftindex()) return "only " + std::to_string(status.raftindex()) + " entries are committed";
  if (status.raftindex() > terms_.size()) return differing("the committed index", status.raftindex(), terms_.size());
  const std::uint64_t term = applied == base::LogIndex() ? 0 : terms_[applied.value() - 1].value();
  if (status.raftterm() != term) return differing("the term", status.raftterm(), term);
  const std::int64_t revision = revision_at_(applied);
  if (status.header().revision() != revision) {
    return base::format("the revision is {} instead of {}", status.header().revision(), revision);
  }
  return wrong_in_errors(status);
}

std::string StatusOracle::wrong_in_errors(const etcdserverpb::StatusResponse& status) const {
  const auto& told = status.errors();
  const bool says_none = std::find(told.begin(), told.end(), kNoLeaderError) != told.end();
  if (says_none != (status.leader() == 0)) {
    return "its leader is member id " + to_text(base::MemberId(status.leader())) + ", and " + (says_none ? "an" : "no") +
           " error reports a missing leader";
  }
  std::set<std::string> alarms;
  std::string names;
  for (const std::string& error : told) {
    if (error.find(kAlarmWord) == std::string::npos || !alarms.insert(error).second) continue;
    names += (names.empty() ? "" : ", ") + error;
  }
  const ModelAlarms& active = alarms_.at(base::LogIndex(status.raftappliedindex()));
  if (alarms == errors_of(active)) return {};
  return "its alarms are {" + names + "}, and the log has " + alarms_text(active);
}

}  // namespace sim

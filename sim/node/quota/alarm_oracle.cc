#include "sim/node/quota/alarm_oracle.h"

#include "core/base/format.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::int64_t kPageBytes = 8192;
constexpr std::int64_t kRowBytes = 200;
constexpr std::int64_t kLargeBytes = 2'000;  // a row of this size may occupy a whole page
constexpr std::int64_t kEmptyStoreBytes = 40'000;

ModelAlarms alarms_in(const etcdserverpb::AlarmResponse& answer) {
  ModelAlarms alarms;
  for (const etcdserverpb::AlarmMember& one : answer.alarms()) alarms.emplace(one.alarm(), one.memberid());
  return alarms;
}

}  // namespace

void AlarmOracle::on_committed(base::LogIndex index, StoreGrowth growth) {
  committed_ = index;
  const auto bytes = static_cast<std::int64_t>(growth.bytes);
  const auto rows = static_cast<std::int64_t>(growth.rows);
  // Pages may be half empty.
  written_bytes_ += 2 * (bytes + rows * kRowBytes) + (bytes > kLargeBytes ? rows * kPageBytes : 0);
  const ModelAlarms& now = log_.newest();
  if (now == active_) return;
  for (const ModelAlarm& one : now) {
    if (active_.count(one) == 0) check_reason(one, static_cast<std::int64_t>(growth.request_bytes_max));
  }
  counts_.ended += now.size() < active_.size() ? 1 : 0;
  active_ = now;
}

void AlarmOracle::check_reason(const ModelAlarm& alarm, std::int64_t cost_max) {
  if (asked_for_.count(alarm) > 0) return;
  ++counts_.raised;
  const bool can_be_full = quota_bytes_ > 0 && written_bytes_ + kEmptyStoreBytes + cost_max >= quota_bytes_;
  if (alarm.first == etcdserverpb::NOSPACE && !can_be_full) {
    findings_.safety(
        kName, base::format("{} was raised, but no store can have reached its quota of {} bytes: all writes together take at most {} bytes",
                            alarms_text({alarm}), quota_bytes_, written_bytes_));
  }
}

void AlarmOracle::on_listed(const etcdserverpb::AlarmResponse& answer, base::LogIndex asked_at) {
  ++counts_.listed;
  const ModelAlarms told = alarms_in(answer);
  const auto& states = log_.states();
  auto state = std::prev(states.upper_bound(asked_at));
  while (state != states.end() && state->second != told) ++state;
  if (state == states.end()) {
    findings_.safety(kName, "an alarm list reports " + alarms_text(told) +
                                ", which was never true during the request; at its start the alarms were " +
                                alarms_text(std::prev(states.upper_bound(asked_at))->second));
  }
}

void AlarmOracle::on_ended(const ModelAlarm& alarm, const etcdserverpb::AlarmResponse& answer, base::LogIndex asked_at) {
  const auto& states = log_.states();
  auto state = std::prev(states.upper_bound(asked_at));
  while (state != states.end() && state->second.count(alarm) > 0) ++state;
  if (state == states.end())
    findings_.safety(kName, alarms_text({alarm}) + " was reported as disarmed, but stayed active throughout the request");
  // A response that names the alarm claims that this request disarmed it.
  state = std::prev(states.upper_bound(asked_at));
  while (state != states.end() && state->second.count(alarm) == 0) ++state;
  if (answer.alarms_size() > 0 && state == states.end())
    findings_.safety(kName, alarms_text({alarm}) + " was reported as disarmed, but was not active");
  if (answer.alarms_size() > 1) findings_.safety(kName, "the operator disarmed one alarm, but the response lists several");
}

}  // namespace sim

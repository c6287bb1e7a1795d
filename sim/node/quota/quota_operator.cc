#include "sim/node/quota/quota_operator.h"

#include <algorithm>
#include <utility>

#include "core/node/parse.h"
#include "sim/node/client/outcome.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kAlarmPath = "/etcdserverpb.Maintenance/Alarm";
constexpr std::string_view kDefragmentPath = "/etcdserverpb.Maintenance/Defragment";
constexpr std::uint32_t kFirstOperatorRequest = 2'000'000;  // above the numbers of the plan's lines
constexpr base::Duration kTryAgain = std::chrono::milliseconds(200);
constexpr base::Duration kAlarmPollInterval = std::chrono::seconds(1);  // in the recovery phase

ServerChoiceOptions quota_server_options(const ClientSetting& setting, base::Duration faults_until) {
  return {setting.servers, faults_until, setting.broken, "room-server", "room-next-server"};
}

}  // namespace

QuotaOperator::QuotaOperator(const io::World& world, ClientSetting setting, base::Duration faults_until,
                             const std::vector<ScheduledQuotaLine>& lines, QuotaOracles judges, bool& is_finished)
    : world_(world),
      setting_(std::move(setting)),
      faults_until_(faults_until),
      oracles_(judges),
      is_finished_(is_finished),
      lines_(lines.begin(), lines.end()),
      caller_(world, quota_server_options(setting_, faults_until), setting_.request_timeout, setting_.waits()) {
  is_finished_ = lines_.empty();
  members_.reserve(setting_.servers.size());
  for (const io::Address& one : setting_.servers) {
    members_.push_back(std::make_unique<Caller>(world_, ServerChoiceOptions{{one}, faults_until, {}, "room-member", "room-next-member"},
                                                setting_.request_timeout, setting_.waits(static_cast<std::uint32_t>(members_.size()))));
  }
}

void QuotaOperator::run_next_step() {
  if (is_asking_) return;
  if (acts_.empty() && std::exchange(is_on_line_, false)) {
    lines_.pop_front();
    is_finished_ = lines_.empty();
  }
  // Each member that is down for good costs a timeout per line, so a backlog from the faults could last longer than the run.
  while (!is_on_line_ && is_recovery_phase() && lines_.size() > 1 && lines_.front().at < faults_until_) lines_.pop_front();
  base::Instant next = next_at_;
  if (acts_.empty()) {
    if (lines_.empty() && !is_recovery_phase()) next = base::Instant(faults_until_);
    if (!lines_.empty()) next = std::max(next, base::Instant(lines_.front().at));
  }
  if (next > world_.clock.now()) return world_.clock.arm(timer_, next);
  if (acts_.empty()) {
    is_on_line_ = !lines_.empty();
    if (is_on_line_) plan_acts(lines_.front().verb);
    else acts_.push_back({Step::list});
  }
  is_asking_ = true;
  do_act(acts_.front());
}

void QuotaOperator::plan_acts(QuotaVerb verb) {
  if (verb == QuotaVerb::make && !oracles_.space.keeps_history()) verb = QuotaVerb::disarm;
  if (verb == QuotaVerb::compact || verb == QuotaVerb::make) acts_.push_back({Step::compact});
  if (verb == QuotaVerb::defragment || verb == QuotaVerb::make) plan_at_each_member(Step::defragment);
  if (verb == QuotaVerb::disarm || verb == QuotaVerb::make) acts_.push_back({Step::list});
  if (verb != QuotaVerb::raise) return;
  acts_.push_back({Step::raise});
  plan_at_each_member(Step::look);
}

void QuotaOperator::plan_at_each_member(Step step) {
  for (std::uint32_t server = 0; server < members_.size(); ++server) {
    if (!is_recovery_phase() || setting_.broken.count(server) == 0) acts_.push_back({step, server});
  }
}

void QuotaOperator::do_act(const Act& act) {
  switch (act.step) {
    case Step::compact: return compact();
    case Step::defragment:
      // Skips a member that does not respond, because the other members also need to free space.
      return members_[act.server]->ask(kDefragmentPath, {}, [this](const rpc::Status&, std::string_view) { done({}); });
    case Step::list: return list();
    case Step::disarm: return disarm(act.alarm, act.is_repeated);
    case Step::look: return list_alarms_on(act.server);
    case Step::raise: return raise();
  }
}

void QuotaOperator::compact() {
  const OperationName name{setting_.client, kFirstOperatorRequest + requests_++};
  oracles_.space.compact(caller_, name, [this](const rpc::Status& status, std::string_view) { done(status); });
}

void QuotaOperator::list() {
  const base::LogIndex asked_at = oracles_.alarms.committed();
  caller_.ask(kAlarmPath, etcdserverpb::AlarmRequest().SerializeAsString(),
              [this, asked_at](const rpc::Status& status, std::string_view answer) {
                etcdserverpb::AlarmResponse response;
                if (status.code != rpc::StatusCode::ok || !node::parse(response, answer)) return done(status);
                oracles_.alarms.on_listed(response, asked_at);
                // An operator that finds an alarm in the recovery phase frees space before it disarms the alarm.
                const bool ends_them = is_on_line_ || has_freed_space_;
                has_freed_space_ = !ends_them && response.alarms_size() > 0;
                if (has_freed_space_) plan_acts(QuotaVerb::make);
                for (const etcdserverpb::AlarmMember& one : response.alarms()) {
                  if (ends_them) acts_.push_back({Step::disarm, 0, {one.alarm(), one.memberid()}});
                }
                done(status);
              });
}

void QuotaOperator::disarm(const ModelAlarm& alarm, bool is_repeated) {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
  request.set_alarm(alarm.first);
  request.set_memberid(alarm.second);
  const base::LogIndex asked_at = oracles_.alarms.committed();
  caller_.ask(kAlarmPath, request.SerializeAsString(), [=, this](const rpc::Status& status, std::string_view answer) {
    etcdserverpb::AlarmResponse response;
    if (status.code == rpc::StatusCode::ok && node::parse(response, answer)) {
      oracles_.alarms.on_ended(alarm, response, asked_at);
      // Another operator may have disarmed the alarm first. A service's pending work raises it again at once if the store is still full.
      if (response.alarms_size() > 0 && !is_repeated) {
        acts_.push_back({Step::disarm, 0, alarm, true});
        plan_at_each_member(Step::look);
      }
    }
    done(status);
  });
}

// Lists the alarms on that server too. A partitioned member is the most likely to give a stale response.
void QuotaOperator::list_alarms_on(std::uint32_t server) {
  const base::LogIndex asked_at = oracles_.alarms.committed();
  members_[server]->ask(kAlarmPath, etcdserverpb::AlarmRequest().SerializeAsString(),
                        [this, asked_at](const rpc::Status& status, std::string_view answer) {
                          etcdserverpb::AlarmResponse response;
                          if (status.code == rpc::StatusCode::ok && node::parse(response, answer))
                            oracles_.alarms.on_listed(response, asked_at);
                          done({});
                        });
}

void QuotaOperator::raise() {
  const ModelAlarm alarm{etcdserverpb::NOSPACE, setting_.client};
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(alarm.first);
  request.set_memberid(alarm.second);
  oracles_.alarms.on_raise(alarm);
  caller_.ask(kAlarmPath, request.SerializeAsString(), [this](const rpc::Status& status, std::string_view) { done(status); });
}

void QuotaOperator::done(const rpc::Status& status) {
  is_asking_ = false;
  const bool is_decided = status.code == rpc::StatusCode::ok || !is_no_answer(status);
  if (is_decided || !is_recovery_phase()) acts_.pop_front();
  base::Duration rest{};
  if (!is_decided) rest = kTryAgain;
  else if (acts_.empty() && !is_on_line_) rest = kAlarmPollInterval;
  next_at_ = world_.clock.now() + rest;
  world_.clock.arm(timer_, next_at_);
}

}  // namespace sim

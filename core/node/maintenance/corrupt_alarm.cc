#include "core/node/maintenance/corrupt_alarm.h"

#include <utility>

#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

namespace {

std::string activation(etcdserverpb::AlarmType alarm, base::MemberId member) {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(alarm);
  request.set_memberid(member.value());
  return encode_command(kAlarmCommand, request);
}

}  // namespace

bool has_corrupt_alarm(const Machine& machine, base::MemberId member) {
  return machine.alarms().all().count({etcdserverpb::CORRUPT, member}) > 0;
}

bool may_be_corrupt(const Machine& machine) {
  return has_corrupt_alarm(machine, machine.member()) || has_corrupt_alarm(machine, base::MemberId::none);
}

bool reports_divergence(std::string_view command) {
  etcdserverpb::AlarmRequest request;
  if (!command.starts_with(static_cast<char>(kAlarmCommand)) || !parse(request, command.substr(1))) return false;
  const bool is_notice = request.alarm() == etcdserverpb::NONE && request.memberid() != 0;
  return request.action() == etcdserverpb::AlarmRequest::ACTIVATE && (request.alarm() == etcdserverpb::CORRUPT || is_notice);
}

void CorruptAlarm::announce_repair(base::MemberId member, std::function<void()> on_applied) {
  if (context_.is_stopped) return;
  on_announced_ = std::move(on_applied);
  static_cast<void>(announcer_.propose_in_term(activation(etcdserverpb::NONE, member)));
}

void CorruptAlarm::raise(base::MemberId member) {
  if (context_.is_stopped || has_corrupt_alarm(context_.machine, member)) return;
  if (context_.machine.members().level() < Level::alarms) return;
  wanted_.insert(member);
  propose_next();
}

void CorruptAlarm::stop() {
  announcer_.cancel();
  wanted_.clear();
  reconciler_.cancel();
}

void CorruptAlarm::propose_next() {
  while (!wanted_.empty() && has_corrupt_alarm(context_.machine, *wanted_.begin())) wanted_.erase(wanted_.begin());
  if (wanted_.empty() || context_.is_stopped) return;
  if (!reconciler_.propose_in_term(activation(etcdserverpb::CORRUPT, *wanted_.begin()))) wanted_.clear();
}

void CorruptAlarm::on_raised() {
  const std::string member = to_text(*wanted_.begin());
  context_.world.observer.log(io::Level::error, "alarm raised",
                              {{"alarm", std::string_view("CORRUPT")}, {"member-id", std::string_view(member)}});
  propose_next();
}

}  // namespace node

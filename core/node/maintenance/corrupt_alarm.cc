#include "core/node/maintenance/corrupt_alarm.h"

#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/node/command.h"
#include "core/node/level_list.h"

namespace node::inline lockstep_internal {

bool has_corrupt_alarm(const Machine& machine, base::MemberId member) {
  return machine.alarms().all().count({etcdserverpb::CORRUPT, member}) > 0;
}

void CorruptAlarm::raise(base::MemberId member) {
  if (context_.is_stopped || has_corrupt_alarm(context_.machine, member)) return;
  if (context_.machine.members().level() < Level::alarms) return;
  abandon();  // the previous proposal may have been lost in a leader change
  wanted_.insert(member);
  propose_next();
}

void CorruptAlarm::stop() {
  wanted_.clear();
  abandon();
}

void CorruptAlarm::abandon() {
  Expiring::unlink();
  if (std::exchange(is_proposed_, false)) context_.replica.abandon(*this);
}

// The proposal was lost in a leader change.
void CorruptAlarm::on_expired() { stop(); }

void CorruptAlarm::propose_next() {
  while (!wanted_.empty() && has_corrupt_alarm(context_.machine, *wanted_.begin())) wanted_.erase(wanted_.begin());
  if (wanted_.empty() || context_.is_stopped) return;
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(etcdserverpb::CORRUPT);
  request.set_memberid(wanted_.begin()->value());
  is_proposed_ = context_.replica.propose(encode_command(kAlarmCommand, request), {}, 0, *this).has_value();
  is_proposed_ ? context_.timeouts.begin(*this) : wanted_.clear();
}

void CorruptAlarm::on_applied(std::string /*response*/) {
  is_proposed_ = false;
  Expiring::unlink();
  const std::string member = to_text(*wanted_.begin());
  context_.world.observer.log(io::Level::error, "alarm raised",
                              {{"alarm", std::string_view("CORRUPT")}, {"member-id", std::string_view(member)}});
  propose_next();
}

void CorruptAlarm::on_refused(const base::Error& /*error*/) {
  is_proposed_ = false;
  stop();
}

}  // namespace node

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
  wanted_.insert(member);
  propose_next();
}

void CorruptAlarm::stop() {
  wanted_.clear();
  reconciler_.cancel();
}

void CorruptAlarm::propose_next() {
  while (!wanted_.empty() && has_corrupt_alarm(context_.machine, *wanted_.begin())) wanted_.erase(wanted_.begin());
  if (wanted_.empty() || context_.is_stopped) return;
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(etcdserverpb::CORRUPT);
  request.set_memberid(wanted_.begin()->value());
  if (!reconciler_.propose_in_term(encode_command(kAlarmCommand, request))) wanted_.clear();
}

void CorruptAlarm::on_raised() {
  const std::string member = to_text(*wanted_.begin());
  context_.world.observer.log(io::Level::error, "alarm raised",
                              {{"alarm", std::string_view("CORRUPT")}, {"member-id", std::string_view(member)}});
  propose_next();
}

}  // namespace node

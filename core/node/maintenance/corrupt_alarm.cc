#include "core/node/maintenance/corrupt_alarm.h"

#include <utility>

#include "core/api/log.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/node/command.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

namespace {

std::string activation(etcdserverpb::AlarmType alarm, base::MemberId member, base::LogIndex agreed, base::StoreGeneration store = {}) {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(alarm);
  request.set_memberid(member.value());
  // Every release ignores the further fields when it applies the command.
  lockstep::records::Divergence divergence;
  divergence.set_agreed_index(agreed.value());
  divergence.set_store_generation(store.value());
  return encode_command(kAlarmCommand, request) + divergence.SerializeAsString();
}

}  // namespace

bool has_corrupt_alarm(const Machine& machine, base::MemberId member) {
  return machine.alarms().all().count({etcdserverpb::CORRUPT, member}) > 0;
}

bool is_concerned_by_alarm(const Machine& machine) {
  return has_corrupt_alarm(machine, machine.member()) || has_corrupt_alarm(machine, base::MemberId::none);
}

bool may_be_corrupt(const Machine& machine) { return is_concerned_by_alarm(machine) || machine.is_named_for_repair(); }

std::optional<base::LogIndex> reported_divergence(std::string_view command) {
  if (!command.starts_with(static_cast<char>(kAlarmCommand))) return std::nullopt;
  etcdserverpb::AlarmRequest request;
  lockstep::records::Divergence divergence;
  if (!parse(request, command.substr(1)) || !parse(divergence, command.substr(1))) return std::nullopt;
  const bool is_notice = request.alarm() == etcdserverpb::NONE && request.memberid() != 0;
  const bool is_report =
      request.action() == etcdserverpb::AlarmRequest::ACTIVATE && (request.alarm() == etcdserverpb::CORRUPT || is_notice);
  return is_report ? std::optional(base::LogIndex(divergence.agreed_index())) : std::nullopt;
}

void CorruptAlarm::announce_repair(base::MemberId member, base::StoreGeneration store, base::LogIndex agreed,
                                   std::function<void()> on_end) {
  if (context_.is_stopped) return;
  on_announced_ = std::move(on_end);
  if (!announcer_.propose_in_term(activation(etcdserverpb::NONE, member, agreed, store))) on_announced_();
}

void CorruptAlarm::raise(base::MemberId member, base::LogIndex agreed) {
  if (context_.is_stopped || has_corrupt_alarm(context_.machine, member)) return;
  wanted_.emplace(member, agreed);
  propose_next();
}

void CorruptAlarm::stop() {
  announcer_.cancel();
  wanted_.clear();
  reconciler_.cancel();
}

void CorruptAlarm::propose_next() {
  while (!wanted_.empty() && has_corrupt_alarm(context_.machine, wanted_.begin()->first)) wanted_.erase(wanted_.begin());
  if (wanted_.empty() || context_.is_stopped) return;
  if (!reconciler_.propose_in_term(activation(etcdserverpb::CORRUPT, wanted_.begin()->first, wanted_.begin()->second))) wanted_.clear();
}

void CorruptAlarm::on_raised() {
  const std::string member = to_text(wanted_.begin()->first);
  context_.world.observer.log(io::Level::error, "alarm raised",
                              {{"alarm", std::string_view("CORRUPT")}, {"member-id", std::string_view(member)}});
  propose_next();
}

}  // namespace node

#include "core/node/state/node_commands.h"

#include "core/api/level.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/membership.pb.h"
#include "core/node/answer.h"
#include "core/node/command.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

namespace {

bool apply_publication(Members& members, std::string_view message) {
  membershippb::Member member;
  // Released versions committed names and URLs that are not UTF-8, and stopped at that entry without applying it.
  if (!parse(member, with_valid_utf8(*membershippb::Member::descriptor(), message))) return false;
  if (member.id() != 0) members.publish(member);
  return true;
}

bool apply_level(Members& members, std::string_view message, Level understood) {
  lockstep::FeatureLevel request;
  if (!parse(request, message) || Level{request.level()} > understood) return false;
  members.raise_level(Level{request.level()});
  members.set_lineage(request.lineage());
  return true;
}

bool apply_alarm(Alarms& alarms, std::string_view message, etcdserverpb::AlarmResponse& response) {
  etcdserverpb::AlarmRequest request;
  if (!parse(request, message)) return false;
  const Alarms::Alarm alarm{request.alarm(), base::MemberId(request.memberid())};
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE && alarm.first != etcdserverpb::NONE) {
    alarms.activate(alarm);
    add(*response.mutable_alarms(), alarm);
  }
  if (request.action() == etcdserverpb::AlarmRequest::DEACTIVATE && alarms.deactivate(alarm)) add(*response.mutable_alarms(), alarm);
  return true;
}

}  // namespace

bool apply_node_command(Store& store, std::uint8_t kind, std::string_view message, Level understood,
                        const etcdserverpb::ResponseHeader& header, std::string* answer) {
  etcdserverpb::AlarmResponse response;  // the other commands have an empty response
  if (kind == kAlarmCommand) *response.mutable_header() = header;
  const bool is_applied = kind == kPublishCommand      ? apply_publication(store.members(), message)
                          : kind == kRaiseLevelCommand ? apply_level(store.members(), message, understood)
                                                       : kind == kAlarmCommand && apply_alarm(store.alarms(), message, response);
  if (!is_applied || answer == nullptr) return is_applied;
  begin_ok(*answer);
  static_cast<void>(response.AppendToString(answer));
  return true;
}

bool is_applicable_node_command(std::uint8_t kind, std::string_view message, Level understood) {
  if (kind == kPublishCommand) {
    // Not repaired here, since members of released versions would stop. A row without attributes would be loaded as a removed member.
    membershippb::Member member;
    return parse(member, message) && member.has_member_attributes();
  }
  if (kind == kRaiseLevelCommand) {
    lockstep::FeatureLevel raise;
    return parse(raise, message) && Level{raise.level()} <= understood;
  }
  etcdserverpb::AlarmRequest alarm;
  return kind == kAlarmCommand && parse(alarm, message);
}

}  // namespace node

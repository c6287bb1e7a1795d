#include "core/etcd/standby/source_alarms.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"

namespace etcd::inline lockstep_internal {
namespace {
constexpr std::string_view kSourceAlarmPath = "/etcdserverpb.Maintenance/Alarm";
}  // namespace

void SourceAlarms::lift_aborted_fences(OnAlarms then) {
  const auto on_list = [this, then = std::move(then)](const etcdserverpb::AlarmResponse& response) {
    for (const etcdserverpb::AlarmMember& alarm : response.alarms()) {
      const std::uint64_t id = alarm.memberid();
      if (id < session_.state().first_fence() || id >= session_.state().fence()) continue;
      return set_alarm(etcdserverpb::AlarmRequest::DEACTIVATE, alarm.alarm(), id, [this, then] { lift_aborted_fences(then); });
    }
    then(response);
  };
  source_.call<etcdserverpb::AlarmResponse>(kSourceAlarmPath, etcdserverpb::AlarmRequest(), on_list);
}

void SourceAlarms::raise(etcdserverpb::AlarmType type, std::uint64_t fence, Then then) {
  set_alarm(etcdserverpb::AlarmRequest::ACTIVATE, type, fence, std::move(then));
}

void SourceAlarms::set_alarm(etcdserverpb::AlarmRequest::AlarmAction action, etcdserverpb::AlarmType type, std::uint64_t id, Then then) {
  const bool is_raising = action == etcdserverpb::AlarmRequest::ACTIVATE;
  ASSERT(id >= session_.state().first_fence());
  ASSERT(is_raising ? id == session_.state().fence() : id < session_.state().fence());
  session_.context.world.observer.log(
      io::Level::warn, is_raising ? "standby fences its source" : "standby lifts its fence",
      {{"alarm", std::string_view(etcdserverpb::AlarmType_Name(type))}, {"alarm-member-id", base::hex(id)}});
  etcdserverpb::AlarmRequest request;
  request.set_action(action);
  request.set_alarm(type);
  request.set_memberid(id);
  source_.call<etcdserverpb::AlarmResponse>(kSourceAlarmPath, request, [then = std::move(then)](const auto& /*response*/) { then(); });
}

}  // namespace etcd

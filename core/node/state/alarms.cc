#include "core/node/state/alarms.h"

#include <string>

#include "core/base/assert.h"

namespace node::inline lockstep_internal {

void add(google::protobuf::RepeatedPtrField<etcdserverpb::AlarmMember>& list, const Alarms::Alarm& alarm) {
  etcdserverpb::AlarmMember& one = *list.Add();
  one.set_alarm(alarm.first);
  one.set_memberid(alarm.second.value());
}

void Alarms::on_row(const sqlite::RowView& row) {
  ASSERT(row.bucket == sqlite::Bucket::alarm);
  etcdserverpb::AlarmMember record;
  const bool is_record = record.ParseFromArray(row.value.data(), static_cast<int>(row.value.size()));
  const Alarm alarm{record.alarm(), base::MemberId(record.memberid())};
  if (!is_record || row.id == 0 || alarm.first == etcdserverpb::NONE || !alarms_.emplace(alarm, Stored{row.id, hash(row)}).second) {
    status_ = base::fail(base::Code::damaged, "row " + std::to_string(row.id) + " of the bucket `alarm` is not a valid alarm");
    return;
  }
  rows_.insert(row.id);
}

// The new row ID is the highest existing one plus 1. A counter would not do, because a restarted member knows only the rows.
bool Alarms::activate(Alarm alarm) {
  ASSERT(alarm.first != etcdserverpb::NONE);
  if (alarms_.count(alarm) > 0) return false;
  Stored stored;
  stored.row = rows_.empty() ? 1 : *rows_.rbegin() + 1;
  rows_.insert(stored.row);
  etcdserverpb::AlarmMember record;
  record.set_alarm(alarm.first);
  record.set_memberid(alarm.second.value());
  sqlite::Row row{sqlite::Bucket::alarm, stored.row, 0, 0, record.SerializeAsString()};
  stored.hash = hash(row);
  backend_.put(std::move(row), nullptr);
  alarms_.emplace(alarm, stored);
  return true;
}

bool Alarms::deactivate(Alarm alarm) {
  const auto found = alarms_.find(alarm);
  if (found == alarms_.end()) return false;
  backend_.erase(sqlite::Bucket::alarm, found->second.row, found->second.hash);
  rows_.erase(found->second.row);
  alarms_.erase(found);
  return true;
}

bool Alarms::is_active(etcdserverpb::AlarmType type) const {
  const auto found = alarms_.lower_bound({type, base::MemberId()});
  return found != alarms_.end() && found->first.first == type;
}

}  // namespace node

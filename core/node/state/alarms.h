// core/node/state/alarms.h: the active alarms, as part of the replicated state (behaviour reference §8.1).
//
// A row of the bucket `alarm` is a serialized etcdserverpb.AlarmMember. Row IDs count from 1. All alarms are kept in memory.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "storage/sqlite/backend.h"

namespace node::inline lockstep_internal {

class Alarms {
 public:
  // Alarms are sorted by type, then by member.
  using Alarm = std::pair<etcdserverpb::AlarmType, base::MemberId>;
  struct Stored {
    std::uint64_t row = 0;
    base::Hash128 hash;
  };

  explicit Alarms(sqlite::Backend& backend) : backend_(backend) {}

  // Called while the store opens. loaded() reports any invalid row.
  void on_row(const sqlite::RowView& row);
  base::Status loaded() const { return status_; }

  // Call it within an entry. Returns false if the alarm was already active.
  bool activate(Alarm alarm);
  // Call it within an entry. Returns false if the alarm was not active.
  bool deactivate(Alarm alarm);

  // Whether any member has an alarm of this type.
  bool is_active(etcdserverpb::AlarmType type) const;
  const std::map<Alarm, Stored>& all() const { return alarms_; }

 private:
  sqlite::Backend& backend_;
  std::map<Alarm, Stored> alarms_;
  std::set<std::uint64_t> rows_;  // invariant: those of alarms_
  base::Status status_;
};

// Appends an alarm to a list in etcd's format.
void add(google::protobuf::RepeatedPtrField<etcdserverpb::AlarmMember>& list, const Alarms::Alarm& alarm);

}  // namespace node

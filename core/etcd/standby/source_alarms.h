// core/etcd/standby/source_alarms.h: raises and disarms the alarms with which a standby fences its source (docs/formats/standby.md).
//
// Invariant: it raises only the alarms of the current promotion, and disarms only those of aborted ones.
#pragma once

#include <cstdint>
#include <functional>

#include "core/api/maintenance.pb.h"
#include "core/etcd/standby/session.h"

namespace etcd::inline lockstep_internal {

class SourceAlarms {
 public:
  using OnAlarms = std::function<void(const etcdserverpb::AlarmResponse&)>;

  // Both references outlive it.
  SourceAlarms(Session& session, Connection& source) : session_(session), source_(source) {}

  // `then` gets the alarms that remain.
  void lift_aborted_fences(OnAlarms then);
  void raise(etcdserverpb::AlarmType type, std::uint64_t fence, Then then);

 private:
  void set_alarm(etcdserverpb::AlarmRequest::AlarmAction action, etcdserverpb::AlarmType type, std::uint64_t id, Then then);

  Session& session_;
  Connection& source_;
};

}  // namespace etcd

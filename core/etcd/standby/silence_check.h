// core/etcd/standby/silence_check.h: the last condition of a promotion, which is that no member of the source responds.
//
// A fenced source still serves reads and renews leases, so its clients must have left it before the standby takes writes.
#pragma once

#include <list>
#include <string>

#include "core/etcd/standby/endpoint_probe.h"

namespace etcd::inline lockstep_internal {

// Tries each endpoint once, proposes the result, and ends the session.
class SilenceCheck {
 public:
  // Requires: the phase is WAITING or FORCE_WAITING.
  explicit SilenceCheck(Session& session);

 private:
  bool is_own(const io::Address& address) const;
  void probe(const io::Address& address, EndpointProbe::Origin origin);
  void finish(const std::string& responding);

  Session& session_;
  const standby::Step promotion_;
  std::list<EndpointProbe> probes_;
  std::size_t silent_count_ = 0;
  bool is_finished_ = false;
};

}  // namespace etcd

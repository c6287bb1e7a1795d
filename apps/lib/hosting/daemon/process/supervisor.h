// apps/lib/hosting/daemon/process/supervisor.h: reports the member's state to systemd, if systemd started it with Type=notify (sd_notify(3)).
//
// A start can take long, because the member reads its store or waits for its peers. systemd aborts a start that exceeds its timeout, so the
// member extends that timeout periodically. A stop needs no extension: it has its own deadline, and interrupting it loses no data.
#pragma once

#include <string_view>

#include "io/clock.h"

namespace hosting::inline lockstep_internal {

class Supervisor final {
 public:
  explicit Supervisor(io::Clock& clock) : clock_(clock) {}
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  void on_starting() { on_timer(); }
  void on_ready();
  void on_stopping();

 private:
  void on_timer();

  io::Clock& clock_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace hosting

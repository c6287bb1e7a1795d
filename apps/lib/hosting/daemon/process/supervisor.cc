#include "apps/lib/hosting/daemon/process/supervisor.h"

#include <chrono>

#include "apps/lib/hosting/daemon/process/machine.h"
#include "core/base/time.h"

namespace hosting::inline lockstep_internal {

namespace {

// The extension is much longer than the interval, so that a busy machine does not make systemd kill the member.
constexpr std::string_view kExtension = "EXTEND_TIMEOUT_USEC=60000000";
constexpr base::Duration kInterval = std::chrono::seconds(10);

}  // namespace

void Supervisor::on_ready() {
  timer_.disarm();
  notify_supervisor("READY=1");
}

void Supervisor::on_stopping() {
  timer_.disarm();
  notify_supervisor("STOPPING=1");
}

void Supervisor::on_timer() {
  notify_supervisor(kExtension);
  clock_.arm(timer_, clock_.now() + kInterval);
}

}  // namespace hosting

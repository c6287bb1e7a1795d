// apps/lib/hosting/daemon/process/machine.h: what the daemon asks of its machine besides the world of the member.
#pragma once

#include <string>
#include <string_view>

namespace hosting::inline lockstep_internal {

// The address of the interface that the default route leaves by, empty without one. Sends nothing.
std::string default_host();

// Tells systemd, when it started us and wants to know (sd_notify(3)): `READY=1`.
void notify_supervisor(std::string_view state);

// Opens /dev/null for each of stdin, stdout and stderr that is closed. Otherwise the member's first files would get those descriptors, and
// log lines would go into them. Call it before any file is opened.
void open_missing_descriptors();

// Ends the process by `signal` as it is, without waiting for any thread, so that its parent sees why; as process 1, where the kernel ignores that,
// with exit code 0 (behaviour reference §11.6).
[[noreturn]] void end_by_signal(int signal);

}  // namespace hosting

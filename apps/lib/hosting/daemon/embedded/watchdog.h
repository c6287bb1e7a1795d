// apps/lib/hosting/daemon/embedded/watchdog.h: acts for a loop that a handler or the disk holds up. It logs the handler, and ends overdue calls.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/daemon/embedded/open_call.h"
#include "apps/lib/hosting/daemon/embedded/open_stream.h"

namespace hosting::inline lockstep_internal {

// Any thread may use it.
class Watchdog {
 public:
  // Call these after the call is posted.
  void watch(const std::shared_ptr<OpenCall>& call) { add({.call = call}); }
  void watch(const std::shared_ptr<OpenStream>& stream) { add({.stream = stream}); }
  // The loop runs this handler now. The texts live until the next call. An empty kind means none.
  void set_handler(std::string_view kind, std::string_view name);

  // Returns after stop().
  void run();
  void stop();

 private:
  struct Watched {
    std::weak_ptr<OpenCall> call = {};
    std::weak_ptr<OpenStream> stream = {};
    int late_checks = 0;
  };

  void add(Watched watched);
  void forget_ended();
  void check_calls();
  void check_handler();

  std::mutex mutex_;
  std::condition_variable stopped_;
  bool is_stopped_ = false;
  std::vector<Watched> watched_;
  std::size_t kept_ = 0;  // by the last forget_ended()

  std::mutex handler_mutex_;
  std::string_view handler_kind_;
  std::string_view handler_name_;
  std::int64_t handler_checks_ = 0;
};

}  // namespace hosting

// apps/lib/hosting/daemon/handlers/handler_report.h: says in which handler a process has crashed or is stuck.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "apps/lib/hosting/daemon/handlers/stack_trace.h"
#include "core/service/state/observers.h"

namespace hosting::inline lockstep_internal {

// A signal handler fills it without allocating, and it stays valid after the service's handler has returned.
class HandlerReport {
 public:
  enum class Event : std::uint8_t {
    crashed,
    timed_out,   // it has run for longer than the limit, and the process ends
    aborted,     // another process has sent a fatal signal
    has_signal,  // a library's signal handler decides whether it goes on
    is_slow,     // it goes on running
  };

  // `cause` is the signal or the failed assertion, if any.
  void fill(Event event, std::string_view cause, const service::RunningHandler& handler, const void* signal_frame);

  // One line of the daemon's log.
  void log() const;
  // The stack trace, and then one line that sums it up.
  std::string text() const;

 private:
  // The first bytes of a text.
  class Excerpt {
   public:
    void set(std::string_view text) { size_ = text.copy(bytes_.data(), bytes_.size()); }
    std::string get() const { return {bytes_.data(), size_}; }

   private:
    std::array<char, 256> bytes_{};
    std::size_t size_ = 0;
  };

  std::string key() const { return key_text_ != nullptr ? key_text_(key_.get()) : std::string(); }

  Event event_ = Event::crashed;
  Excerpt cause_;
  Excerpt kind_;
  Excerpt name_;
  Excerpt caller_;
  Excerpt key_;
  std::string (*key_text_)(std::string_view) = nullptr;
  base::LogIndex entry_;
  bool is_committed_ = false;  // its entry is, so every later process runs it again
  StackTrace stack_;
};

}  // namespace hosting

// apps/lib/runs/progress_line.h: a progress indicator that rewrites one line of the terminal.
//
// It prints nothing unless stderr is a terminal. Call clear() before printing anything else; the destructor clears the line too.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace runs::inline lockstep_internal {

// `filling: 1200 of 5000 keys (24 %), 8 s left`. If the total is unknown, `all` is 0: `saving: 1200 MB`.
std::string progress_text(std::string_view what, std::uint64_t done, std::uint64_t all, std::string_view unit, double seconds);

class ProgressLine {
 public:
  // `what` names the activity. If `is_wanted` is false, as with --json, nothing is shown.
  ProgressLine(std::string_view what, std::string_view unit, bool is_wanted);
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;
  ~ProgressLine() { clear(); }

  bool is_shown() const { return is_shown_; }
  // Cheap to call often: it redraws the line at most five times per second.
  void show(std::uint64_t done, std::uint64_t all, std::string_view more = {});
  void clear();

 private:
  using Clock = std::chrono::steady_clock;

  const std::string what_;
  const std::string unit_;
  const bool is_shown_;
  const Clock::time_point begin_ = Clock::now();
  Clock::time_point next_ = begin_;
  bool has_line_ = false;
};

}  // namespace runs

#include "apps/lib/runs/progress_line.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "core/base/format.h"

namespace runs::inline lockstep_internal {

namespace {

constexpr std::chrono::milliseconds kBetweenLines(200);
constexpr double kSecondsBeforeEstimate = 1;  // an earlier estimate of the remaining time would be unreliable

// A line that wraps could not be erased.
std::size_t columns() {
  winsize size{};
  return ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1 ? size.ws_col - 1U : 79U;
}

std::string time_text(double seconds) {
  const auto whole = static_cast<std::uint64_t>(seconds + 0.5);
  if (whole < 120) return std::to_string(whole) + " s";
  return whole < 7200 ? std::to_string(whole / 60) + " min" : std::to_string(whole / 3600) + " h";
}

}  // namespace

std::string progress_text(std::string_view what, std::uint64_t done, std::uint64_t all, std::string_view unit, double seconds) {
  std::string text = std::string(what) + ": " + std::to_string(done);
  if (all > 0) text += " of " + std::to_string(all);
  text.append(" ").append(unit);
  if (all == 0) return text;
  const double share = std::min(static_cast<double>(done) / static_cast<double>(all), 1.0);
  text += " (" + std::to_string(static_cast<unsigned>(100 * share)) + " %)";
  if (done > 0 && done < all && seconds >= kSecondsBeforeEstimate) text += ", " + time_text(seconds / share - seconds) + " left";
  return text;
}

ProgressLine::ProgressLine(std::string_view what, std::string_view unit, bool is_wanted)
    : what_(what), unit_(unit), is_shown_(is_wanted && ::isatty(STDERR_FILENO) == 1) {}

void ProgressLine::show(std::uint64_t done, std::uint64_t all, std::string_view more) {
  if (!is_shown_) return;
  const Clock::time_point now = Clock::now();
  if (now < next_) return;
  next_ = now + kBetweenLines;
  std::string text = progress_text(what_, done, all, unit_, std::chrono::duration<double>(now - begin_).count());
  if (!more.empty()) text.append(", ").append(more);
  text.resize(std::min(text.size(), columns()));
  base::print(stderr, "\r{}\x1b[K", text);
  std::fflush(stderr);
  has_line_ = true;
}

void ProgressLine::clear() {
  if (!has_line_) return;
  has_line_ = false;
  next_ = Clock::time_point();
  base::print(stderr, "\r\x1b[K");
  std::fflush(stderr);
}

}  // namespace runs

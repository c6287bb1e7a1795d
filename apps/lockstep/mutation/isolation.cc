#include "apps/lockstep/mutation/isolation.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace lockstep {

namespace {

// A failure that depends on the exact timing needs every bug that shifts it, and is not worth hundreds of runs.
constexpr int kIsolationRunsMax = 50;

}  // namespace

Isolation::Isolation(Switches failing, std::string oracle, Switches likely, bool passes_without_bugs)
    : failing_(std::move(failing)), oracle_(std::move(oracle)), likely_(std::move(likely)), passes_without_bugs_(passes_without_bugs) {
  if (likely_.size() == failing_.size()) likely_.clear();
  chunk_ = (failing_.size() + 1) / 2;
  skip_to_next_candidate();
}

Isolation::Switches Isolation::without_chunk() const {
  Switches rest = failing_;
  const auto begin = rest.begin() + static_cast<std::ptrdiff_t>(first_);
  rest.erase(begin, begin + static_cast<std::ptrdiff_t>(std::min(chunk_, rest.size() - first_)));
  return rest;
}

std::optional<Isolation::Switches> Isolation::next() const {
  if (!likely_.empty()) return likely_;
  if (chunk_ == 0) return std::nullopt;
  return without_chunk();
}

void Isolation::on_result(const std::optional<std::string>& oracle) {
  std::optional<Switches> tried = next();
  ASSERT(tried.has_value());
  ++runs_;
  if (oracle) {
    failing_ = std::move(*tried);
    oracle_ = *oracle;
  }
  if (!likely_.empty()) chunk_ = (failing_.size() + 1) / 2;
  else if (!oracle) first_ += chunk_;
  likely_.clear();
  skip_to_next_candidate();
}

// The run without any bug comes last, and only when a single bug is left.
void Isolation::skip_to_next_candidate() {
  if (runs_ >= kIsolationRunsMax && failing_.size() > 1) chunk_ = 0;
  while (chunk_ > 0) {
    const bool leaves_none = first_ == 0 && chunk_ >= failing_.size();
    if (first_ < failing_.size() && (!leaves_none || (failing_.size() == 1 && !passes_without_bugs_))) return;
    const bool is_last_pass = chunk_ == 1 || failing_.size() <= 1;
    chunk_ = is_last_pass ? 0 : (std::min(chunk_, failing_.size()) + 1) / 2;
    first_ = 0;
  }
}

}  // namespace lockstep

#include "core/etcd/state/response_parts.h"

#include <utility>

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr std::size_t kSmallBytes = 4U << 10U;
}

std::string& ResponseParts::out() {
  if (parts_.back().size() < part_bytes_) return parts_.back();
  before_last_ += parts_.back().size();
  parts_.emplace_back().reserve(part_bytes_ + part_bytes_ / 4);  // a slice may overshoot
  return parts_.back();
}

ResponseParts::Gap ResponseParts::leave_gap() {
  const Gap gap{parts_.size(), size()};
  before_last_ += parts_.back().size();
  parts_.emplace_back();
  parts_.emplace_back();
  return gap;
}

// Small parts are merged into the preceding one, so that 100 000 small messages do not become 100 000 parts.
void ResponseParts::fill(const Gap& gap, std::string text) {
  ASSERT(parts_[gap.part].empty());
  if (size_behind(gap) > kSmallBytes) {
    before_last_ += text.size();
    parts_[gap.part] = std::move(text);
    return;
  }
  std::string& before = parts_[gap.part - 1];
  before_last_ = gap.begin - before.size();
  before.append(text);
  for (std::size_t part = gap.part + 1; part < parts_.size(); ++part) before.append(parts_[part]);
  parts_.resize(gap.part);
}

std::vector<std::string> ResponseParts::take() {
  std::vector<std::string> taken;
  for (std::string& part : parts_) {
    const bool is_joined = !taken.empty() && (part.size() <= kSmallBytes && taken.back().size() <= part_bytes_);
    if (is_joined) taken.back().append(part);
    else if (!part.empty()) taken.push_back(std::move(part));
  }
  clear();
  return taken;
}

}  // namespace etcd

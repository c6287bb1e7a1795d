#include "sim/service/model/fakes.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "lockstep/encoding.h"
#include "lockstep/outbox.h"
#include "sim/service/model/key_memory.h"

namespace sim::service::inline lockstep_internal {

lockstep::Result<std::string> Fakes::deliver(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery) {
  const auto fake = std::find_if(workload_.fakes.begin(), workload_.fakes.end(), [&](const auto& one) { return one.outbox == outbox; });
  ASSERT(fake != workload_.fakes.end());
  const std::uint32_t count = ++call_counts_[delivery.key];
  const std::string row = lockstep::detail::encode(std::pair(delivery.key, std::string(request)));
  subject_ =
      " (in call " + std::to_string(count) + " for " + outbox + " " + find_table(workload_.definition(), outbox)->value_text(row) + ")";
  last_draw_ = base::mix64(base::hash64(request, seed_), count);
  lockstep::Result<std::string> response = lockstep::detail::run_outside_handlers([&] { return fake->deliver(*this, request, delivery); });
  subject_.clear();
  if (response) answered_.insert(delivery.key);
  return response;
}

std::uint32_t Fakes::call_count(const std::string& key) const {
  const auto found = call_counts_.find(key);
  return found == call_counts_.end() ? 0 : found->second;
}

void Fakes::check(bool holds, std::string_view what) {
  if (!holds && !counts_.contains(kLateRetries)) report("found that \"" + std::string(what) + "\" does not hold");
}

void Fakes::reached(std::string_view probe) {
  const auto count = counts_.find(probe_count(probe));
  if (count != counts_.end()) ++count->second;
  else report("reaches the probe \"" + std::string(probe) + "\"; declare it with Simulation::sometimes()");
}

std::uint64_t Fakes::draw(std::optional<std::uint64_t> max) {
  if (!max) report("calls between() with an empty range, or pick() with no choices");
  last_draw_ = base::mix64(last_draw_, 1);
  return max == UINT64_MAX ? last_draw_ : last_draw_ % (max.value_or(0) + 1);
}

void Fakes::report(const std::string& problem) { findings_.safety(kName, "a fake " + problem + subject_); }

}  // namespace sim::service

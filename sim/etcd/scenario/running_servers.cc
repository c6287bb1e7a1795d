#include "sim/etcd/scenario/running_servers.h"

#include <optional>
#include <string>
#include <string_view>

#include "core/base/number.h"

namespace sim::etcd::inline lockstep_internal {

std::optional<Removals::State> RunningServers::removal_on(std::uint32_t machine) const {
  constexpr std::string_view kFigure = "\nlockstep_store_cleared_revision ";
  const auto running = machines_.find(machine);
  if (running == machines_.end()) return std::nullopt;
  const std::string page = running->second.server->metrics();
  const std::size_t found = page.find(kFigure);
  const std::string_view sample = found == std::string::npos ? "" : std::string_view(page).substr(found + kFigure.size());
  const double cleared = base::leading_number<double>(sample).value_or(0);  // large numbers have exponents
  return State{running->second.life, static_cast<std::int64_t>(cleared)};
}

}  // namespace sim::etcd

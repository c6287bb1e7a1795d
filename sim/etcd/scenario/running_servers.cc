#include "sim/etcd/scenario/running_servers.h"

#include <charconv>
#include <string>
#include <string_view>

namespace sim::etcd::inline lockstep_internal {

std::optional<Removals::State> RunningServers::removal_on(std::uint32_t machine) const {
  constexpr std::string_view kFigure = "\nlockstep_store_cleared_revision ";
  const auto running = machines_.find(machine);
  if (running == machines_.end()) return std::nullopt;
  const std::string page = running->second.server->metrics();
  const std::size_t found = page.find(kFigure);
  double cleared = 0;  // large numbers have exponents
  if (found != std::string::npos) std::from_chars(page.data() + found + kFigure.size(), page.data() + page.size(), cleared);
  return State{running->second.life, static_cast<std::int64_t>(cleared)};
}

}  // namespace sim::etcd

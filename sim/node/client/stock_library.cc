#include "sim/node/client/stock_library.h"

#include <string>

namespace sim::inline lockstep_internal {

namespace {
constexpr std::uint64_t kLibraryCount = static_cast<std::uint64_t>(Library::node) + 1;
}  // namespace

void draw_libraries(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kStockPerMillion = 500'000;
  if (!decisions.happens("plan-stock-clients", {}, kStockPerMillion)) return;
  plan.sizes[std::string(kFirstLibrary)] = decisions.below("plan-first-library", {}, kLibraryCount);
}

Library library_of(const Plan& plan, std::uint32_t client) {
  const auto first = plan.sizes.find(std::string(kFirstLibrary));
  return first == plan.sizes.end() ? Library::own : static_cast<Library>((first->second + client) % kLibraryCount);
}

rpc::ChannelOptions channel_options_of(Library library) {
  rpc::ChannelOptions options;
  if (library == Library::node) options.stream_window_bytes = kDefaultWindowBytes;
  return options;
}

}  // namespace sim

#include "sim/node/client/server_choice.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace sim::inline lockstep_internal {

namespace {
constexpr base::Duration kOnlyBrokenAfter = std::chrono::seconds(20);
}

ServerChoice::ServerChoice(const io::World& world, ServerChoiceOptions options) : world_(world), options_(std::move(options)) {
  ASSERT(!options_.servers.empty());
  server_ = static_cast<std::size_t>(io::below(world_.random.draw(options_.first_draw, {}), options_.servers.size()));
}

void ServerChoice::on_heard() { heard_at_ = world_.clock.now(); }

void ServerChoice::go_elsewhere() {
  const std::size_t count = options_.servers.size();
  if (count == 1) return;
  server_ = (server_ + 1 + static_cast<std::size_t>(io::below(world_.random.draw(options_.next_draw, {moves_++}), count - 1))) % count;
  const base::Instant silent_since = std::max(base::Instant(options_.faults_until), heard_at_);
  needs_broken_ = needs_broken_ || options_.broken.size() >= count || world_.clock.now() >= silent_since + kOnlyBrokenAfter;
  if (needs_broken_) return;
  while (is_calm() && is_broken()) server_ = (server_ + 1) % count;
}

}  // namespace sim

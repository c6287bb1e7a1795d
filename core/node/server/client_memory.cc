#include "core/node/server/client_memory.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::uint64_t kKeyBytes = 128;                // index memory for a 48-byte key, with a share of older versions
constexpr std::uint64_t kConnectionBytes = 18U << 10U;  // with a stream
constexpr base::Duration kMemoryLookInterval = std::chrono::seconds(1);
constexpr base::Duration kQuietTime = std::chrono::seconds(30);  // without delays, before the member logs the recovery

std::int64_t number(std::uint64_t bytes) { return static_cast<std::int64_t>(std::min<std::uint64_t>(bytes, INT64_MAX)); }

}  // namespace

std::uint64_t lent_bytes_max(const Config& config, const Tuning& tuning, std::uint64_t keys, std::uint64_t connections) {
  ASSERT(config.memory_limit_bytes > 0);
  const std::uint64_t caches = tuning.store_page_cache_bytes + 2 * tuning.store_lookup_cache_bytes;
  const std::uint64_t own =
      caches + tuning.unmaterialised_bytes_max + tuning.kept_bytes_max + keys * kKeyBytes + connections * kConnectionBytes;
  return std::max(config.memory_limit_bytes - std::min(config.memory_limit_bytes, own), config.memory_limit_bytes / 4);
}

ClientMemory::ClientMemory(const Context& context) : context_(context), ledger_(context.loop), http_ledger_(context.loop) {
  if (context_.config.memory_limit_bytes > 0) on_timer();
}

ClientMemory::~ClientMemory() {
  ASSERT(ledger_.held() == 0);
  ASSERT(http_ledger_.held() == 0);
}

void ClientMemory::on_timer() {
  const base::Instant now = context_.world.clock.now();
  context_.world.clock.arm(timer_, now + kMemoryLookInterval);
  const std::uint64_t lent = lent_bytes_max(context_.config, context_.tuning, context_.machine.key_count(), ledger_.connection_count());
  http_ledger_.set_bound(std::max(lent / 8, (lent - std::min(lent, ledger_.held())) / 2));
  ledger_.set_bound(lent - std::min(http_ledger_.held(), http_ledger_.bound()));
  const std::uint64_t given_way_count = ledger_.given_way_count() + http_ledger_.given_way_count();
  const bool has_given_way = std::exchange(given_way_count_, given_way_count) != given_way_count;
  if (has_given_way || (is_logged_ && (ledger_.is_tight() || http_ledger_.is_tight()))) {
    last_delay_ = now;
    if (!is_logged_) log_usage("memory limit reached: client requests are delayed or rejected; see --memory-limit");
    is_logged_ = true;
  } else if (is_logged_ && now >= last_delay_ + kQuietTime) {
    log_usage("client memory is below the limit again");
    is_logged_ = false;
  }
}

void ClientMemory::log_usage(std::string_view message) {
  const auto held = [this](io::MemoryUse use) {
    return io::LogField{io::to_text(use), number(ledger_.held(use) + http_ledger_.held(use))};
  };
  context_.world.observer.log(io::Level::warn, message,
                              {{"memory-limit", number(context_.config.memory_limit_bytes)},
                               {"lent-at-most", number(ledger_.bound())},
                               {"lent-to-http-at-most", number(http_ledger_.bound())},
                               held(io::MemoryUse::building),
                               held(io::MemoryUse::answers),
                               held(io::MemoryUse::streams),
                               held(io::MemoryUse::output),
                               held(io::MemoryUse::requests)});
}

}  // namespace node

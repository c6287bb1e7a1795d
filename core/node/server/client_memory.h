// core/node/server/client_memory.h: computes how much memory a member may use for its clients.
//
// Clients get the memory limit minus the member's own needs: fixed shares for the store's page cache, its unwritten changes and the log,
// plus a share that grows with keys and connections. They always get at least a quarter of the limit. io/memory_ledger.h describes which
// requests wait or fail beyond that. The member logs when the limit is reached, and when usage is below it again.
//
// gRPC and HTTP have separate trackers, so that stalled clients of one do not block the other. HTTP may use half of what gRPC does not use,
// and at least an eighth of the total. gRPC may use the rest.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/node/config.h"
#include "core/node/request/context.h"
#include "io/clock.h"
#include "io/memory_ledger.h"

namespace node::inline lockstep_internal {

// The memory available for clients, in bytes. Requires: a memory limit is set.
std::uint64_t lent_bytes_max(const Config& config, const Tuning& tuning, std::uint64_t keys, std::uint64_t connections);

class ClientMemory final {
 public:
  explicit ClientMemory(const Context& context);
  ~ClientMemory();  // requires: nothing is held any more

  io::MemoryLedger& ledger() { return ledger_; }
  io::MemoryLedger& http_ledger() { return http_ledger_; }

 private:
  void on_timer();
  void log_usage(std::string_view message);

  const Context& context_;
  io::MemoryLedger ledger_;
  io::MemoryLedger http_ledger_;
  std::uint64_t given_way_count_ = 0;  // delays and rejections, as of the last check
  base::Instant last_delay_;           // when that count last changed
  bool is_logged_ = false;             // reaching the limit has been logged
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node

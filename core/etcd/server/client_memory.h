// core/etcd/server/client_memory.h: how much of a member's memory its clients may have.
//
// That is the memory limit, less what the member itself has: fixed shares for the page cache of its store, what the store has not written yet
// and the log, and one that grows with keys and connections. A quarter of the limit is left to clients in any case. io/memory_ledger.h
// says who gives way when that is not enough. The log tells the operator when that begins and when it is over.
//
// gRPC and HTTP have a ledger each, so that neither waits behind the stalled clients of the other. HTTP may have half of what gRPC does not
// use, and an eighth of the whole in any case. gRPC may have the rest.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/etcd/config.h"
#include "core/etcd/request/service_context.h"
#include "io/clock.h"
#include "io/memory_ledger.h"

namespace etcd {

// In bytes. Requires: there is a limit.
std::uint64_t lent_bytes_max(const ServerConfig& config, std::uint64_t keys, std::uint64_t connections);

class ClientMemory final : private io::Timer {
 public:
  explicit ClientMemory(const ServiceContext& context);
  ~ClientMemory();  // requires: nothing is held any more

  io::MemoryLedger& ledger() { return ledger_; }
  io::MemoryLedger& http_ledger() { return http_ledger_; }

 private:
  void on_timer() override;
  void tell(std::string_view message);

  const ServiceContext& context_;
  io::MemoryLedger ledger_;
  io::MemoryLedger http_ledger_;
  std::uint64_t given_way_count_ = 0;  // when it was last looked at
  base::Instant gave_way_;             // likewise, that it had changed
  bool is_told_ = false;               // that the limit binds
};

}  // namespace etcd

// core/peer/reverse_dialer.h: opens reverse connections to a peer that cannot dial this member.
//
// The dialer keeps a few idle connections open. When the peer starts to use one, this member serves it like an accepted connection, and the
// dialer opens another.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "core/peer/hello.h"
#include "core/peer/options.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

class ReverseDialer final {
 public:
  // `listener` receives a connection when the peer starts to use it.
  ReverseDialer(const io::World& world, const Options& options, const Hello& hello, io::ListenHandler& listener);
  // Closes all connections.
  ~ReverseDialer();
  ReverseDialer(const ReverseDialer&) = delete;
  ReverseDialer& operator=(const ReverseDialer&) = delete;

  // The peer at this address wants reverse connections. Call it periodically: each call retries the connections that failed.
  void make(const io::Address& at);
  // The peer wants no more reverse connections. Those in use stay open.
  void take_back();

 private:
  class End;
  void make_missing();

  const io::World world_;
  const Options& options_;
  const Hello hello_;
  io::ListenHandler& listener_;
  std::optional<io::Address> at_;                       // nullopt: the peer wants no connections
  std::map<std::uint64_t, std::unique_ptr<End>> ends_;  // by number
  std::uint64_t next_number_ = 0;
};

}  // namespace peer

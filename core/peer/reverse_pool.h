// core/peer/reverse_pool.h: holds the reverse connections that peers have opened because this member cannot dial them.
//
// Each one is a gRPC stream on the peer server. It stays idle until this member needs it, and then acts as a connection dialled to that
// peer.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/peer/tunnel.h"
#include "core/rpc/server.h"
#include "io/with_network.h"

namespace peer::inline lockstep_internal {

class ReversePool final {
 public:
  ReversePool(io::Loop& loop, std::size_t tunnel_buffer_bytes);
  ~ReversePool();
  ReversePool(const ReversePool&) = delete;
  ReversePool& operator=(const ReversePool&) = delete;

  // Adds a connection that `from` has opened. Returns null if it is rejected.
  rpc::StreamReceiver* accept(rpc::StreamCall& call, base::MemberId from);
  // Uses an idle connection, or waits for the next one. The caller is responsible for a timeout.
  std::unique_ptr<io::Stream> connect(base::MemberId to, io::StreamHandler& handler);
  // Closes the connections of `from`, and fails the streams that wait for one.
  void drop(base::MemberId from);
  void drop_all();

 private:
  class End;
  struct Maker {
    std::deque<std::uint64_t> unused;     // keys of ends_, oldest first
    base::IntrusiveList<Tunnel> waiting;  // streams that wait for a connection
  };

  io::Loop& loop_;
  const std::size_t tunnel_buffer_bytes_;
  std::map<std::uint64_t, std::unique_ptr<End>> ends_;  // by number
  std::map<base::MemberId, Maker> makers_;
  std::uint64_t next_number_ = 0;
};

// Connects to one member, regardless of the address.
class ReverseNetwork final : public io::Network {
 public:
  ReverseNetwork(ReversePool& pool, base::MemberId to) : pool_(pool), to_(to) {}
  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const io::Address&, io::StreamHandler& handler) override { return pool_.connect(to_, handler); }

 private:
  ReversePool& pool_;
  const base::MemberId to_;
};

}  // namespace peer

// core/peer/message_receiver.h: a stream of raft messages, on the lanes control and appends.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/time.h"
#include "core/peer/incoming.h"
#include "core/peer/packet.h"
#include "io/clock.h"

namespace peer::inline lockstep_internal {

class MessageReceiver final : public Incoming {
 public:
  MessageReceiver(Acceptor& acceptor, rpc::StreamCall& call, const Hello& hello, Lane lane);
  void tell() override { acknowledge(); }

 private:
  void on_message(std::string_view packet) override;
  void on_half_close() override;
  void on_timer();
  void acknowledge();

  PacketReader reader_;
  std::uint64_t packets_ = 0;
  std::uint64_t receipt_packets_ = 0;  // what the last receipt said
  base::Instant receipt_at_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace peer

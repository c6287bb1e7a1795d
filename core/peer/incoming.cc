#include "core/peer/incoming.h"

#include "core/peer/acceptor.h"
#include "core/peer/peer.pb.h"

namespace peer::inline lockstep_internal {

Incoming::Incoming(Acceptor& acceptor, rpc::StreamCall& call, const Hello& hello, Lane lane)
    : acceptor_(acceptor),
      call_(call),
      hello_(hello),
      from_(hello.from),
      lane_(lane),
      clock_(acceptor.world().clock),
      heard_at_(clock_.now()) {}

void Incoming::on_cancelled() { acceptor_.forget(*this); }

void Incoming::send_receipt(std::uint64_t packets, std::uint64_t taken_bytes) {
  ::lockstep::peer::Receipt receipt;
  receipt.set_packets(packets);
  receipt.set_taken_bytes(taken_bytes);
  receipt.set_wants_connections(lane_ == Lane::control && hello_.reverse == Reverse::offered && acceptor_.wants_connections(from_));
  call_.send(receipt.SerializeAsString());
}

}  // namespace peer

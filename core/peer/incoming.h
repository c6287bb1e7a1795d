// core/peer/incoming.h: one stream of the peers' server: somebody speaks, and hears how far that has come.
#pragma once

#include <cstdint>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/peer/hello.h"
#include "core/rpc/server.h"
#include "io/clock.h"

namespace peer::inline lockstep_internal {

class Acceptor;

// The acceptor's, which ends it. What it says on the stream, and in which form, is its own.
class Incoming : public rpc::StreamReceiver {
 public:
  Incoming(Acceptor& acceptor, rpc::StreamCall& call, const Hello& hello, Lane lane);
  virtual ~Incoming() = default;
  Incoming(const Incoming&) = delete;
  Incoming& operator=(const Incoming&) = delete;

  base::MemberId from() const { return from_; }
  Lane lane() const { return lane_; }
  const Hello& hello() const { return hello_; }
  rpc::StreamCall& call() { return call_; }

  void on_sense() { heard_at_ = clock_.now(); }  // something of it could be read
  bool was_heard_within(base::Duration time) const { return clock_.now() - heard_at_ <= time; }
  virtual void tell() {}  // a receipt, though it is not due
  // Whether it waits for more of a snapshot that the leader of an earlier term sends.
  virtual bool awaits_snapshot_before(base::Term /*term*/) const { return false; }

 protected:
  void on_room() override {}
  void on_cancelled() override;
  void send_receipt(std::uint64_t packets, std::uint64_t taken_bytes);

  Acceptor& acceptor_;
  rpc::StreamCall& call_;
  const Hello hello_;
  const base::MemberId from_;
  const Lane lane_;

 private:
  const io::Clock& clock_;
  base::Instant heard_at_;
};

}  // namespace peer

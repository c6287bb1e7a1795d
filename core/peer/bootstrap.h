// core/peer/bootstrap.h: runs this member's bootstrap check (bootstrap_check.h) and responds to the checks of its peers.
//
//   idle -> reading (is there a WAL, and which peers has this member seen?) -> checking (only without a WAL) -> passed -> running
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "core/peer/bootstrap_check.h"
#include "core/peer/seen_peers.h"
#include "core/peer/transport.h"
#include "core/replica/replica.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

class Bootstrap final : public PeerSightings, private rpc::UnaryHandler, private io::Completion {
 public:
  // `world` outlives it.
  explicit Bootstrap(const io::World& world) : world_(world), seen_(world) {}

  void report_to(replica::DiskWatch& watch) { seen_.report_to(watch); }

  // The server must not call it once it is destroyed.
  void add_to(rpc::Server& server) { server.add_unary(kBootstrapPath, *this); }

  // `done` completes without an error when the replica may start. Call it once.
  void start(const replica::Options& replica, BootstrapOptions options, io::Completion& done);
  // An operator's request. `done` follows on a later turn, unless stop() comes first. Requires: is_checking().
  void found(FoundingCallback done) { check_->found(std::move(done)); }
  bool is_checking() const { return check_ != nullptr; }
  // The replica has started under this identity.
  void on_started(const Identity& identity);
  // Ends the check; the completion of start() does not follow. Returns false if a job is still running; `done` then completes after it.
  bool stop(io::Completion& done);

  void on_seen(base::MemberId peer) override { seen_.add(peer); }
  bool has_seen(base::MemberId peer) const override;
  void on_called_before_start(const Hello& hello) override;

 private:
  enum class Stage : std::uint8_t { idle, reading, checking, passed, running, stopped };

  void handle(rpc::UnaryCall& call, std::string_view request) override;
  void complete(base::Status status) override;  // the reading or the check has ended
  BootstrapReport report_for(base::MemberId caller) const;

  const io::World& world_;
  SeenPeers seen_;
  Stage stage_ = Stage::idle;
  Identity identity_;  // as configured, until the replica has started
  raft::Configuration configuration_;
  BootstrapOptions options_;
  io::Completion* done_ = nullptr;
  std::unique_ptr<BootstrapCheck> check_;
};

}  // namespace peer

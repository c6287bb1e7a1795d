// core/node/server/failure.h: why a member cannot go on, and the report of that to its peers and its owner.
//
//   none -> recorded -> (a damaged member asks a peer to raise the alarm) -> reported
//
// The first failure is final. It is recorded at once, and reported on a later turn, because the code that has found it is still running.
#pragma once

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/result.h"
#include "core/node/group.h"
#include "core/node/maintenance/damage_notice.h"
#include "core/node/server/server.h"
#include "core/replica/replica.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class Failure {
 public:
  enum class Kind : bool { error, removal };

  // `world` reaches the peers. Both references outlive it.
  Failure(const io::World& world, ServerListener& listener)
      : observer_(world.observer), listener_(listener), notice_(world, io::call_to<&Failure::on_damage_reported>(this)) {}

  bool has_happened() const { return error_.has_value(); }
  bool is_damage() const { return error_ && error_->code == base::Code::damaged; }
  bool awaits_report() const { return error_ && !is_reported_; }

  // Requires: none has happened.
  void record(base::Error error, Kind kind) {
    ASSERT(!has_happened());
    error_ = std::move(error);
    kind_ = kind;
  }

  // With `damaged`, it first asks that member's peers to raise the CORRUPT alarm, for `timeout` at most. Requires: awaits_report().
  void report(const std::optional<replica::Replica::Self>& damaged, base::MemberId leader, base::Duration timeout) {
    ASSERT(awaits_report());
    is_reported_ = true;
    if (kind_ == Kind::removal) return listener_.on_removed(*error_);
    const PeerAddresses others = damaged ? peers_of(damaged->group, damaged->identity.member) : PeerAddresses();
    others.empty() ? report_to_owner() : notice_.begin(damaged->identity, others, leader, timeout);
  }
  // Ends a report that waits for the peers.
  void stop() { notice_.stop(); }

 private:
  void on_damage_reported(bool is_confirmed) {
    observer_.log(io::Level::error, is_confirmed ? "another member has raised the CORRUPT alarm for this member"
                                                 : "no other member could raise the CORRUPT alarm for this member");
    report_to_owner();
  }
  void report_to_owner() {
    observer_.log(io::Level::error, "member stopped after a fatal error", {{"error", std::string_view(error_->detail)}});
    listener_.on_failed(*error_);
  }

  io::Observer& observer_;
  ServerListener& listener_;
  std::optional<base::Error> error_;
  Kind kind_ = Kind::error;
  bool is_reported_ = false;
  DamageNotice notice_;
};

}  // namespace node

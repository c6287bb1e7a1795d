// core/node/maintenance/damage_notice.h: a member with corrupt files asks another member to raise the CORRUPT alarm for it, before it
// exits.
//   idle -> asking (each address in turn, the last leader first) -> waiting -> asking ... -> idle: alarm active, or timed out
//
// The member cannot propose the alarm itself, because its replica has stopped. The leader notifies a member that has diverged in the same
// way.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/node/group.h"
#include "core/peer/peer_question.h"
#include "io/callback.h"
#include "io/clock.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace node::inline lockstep_internal {

// Called on a separate turn.
using OnDamageReported = io::CallbackOf<void(bool is_confirmed)>;

class DamageNotice final {
 public:
  DamageNotice(const io::World& world, OnDamageReported on_reported) : world_(world), on_reported_(on_reported) {}

  // Call it only once. `within` is the timeout for all attempts together.
  void begin(const wal::Identity& self, const PeerAddresses& others, base::MemberId leader, base::Duration within);
  // Sends any request, until a member confirms it. Requires: idle.
  void begin(std::vector<io::Address> addresses, std::string_view path, std::string message, base::Duration within);
  void stop();  // no callback follows; no effect when idle

 private:
  void on_peer_answer(peer::PeerQuestion& question, const std::optional<std::string>& answer);
  void on_timer();
  void send_notice();
  void end(bool is_reported);

  const io::World& world_;
  const OnDamageReported on_reported_;
  std::string_view path_;
  std::string message_;
  base::Instant until_;
  std::unique_ptr<peer::PeerQuestion> question_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node

// core/node/cluster/founding.h: a new cluster gets a level (level_monitor.h) before any member publishes itself and serves clients.
//
// A cluster is new until a member has published itself. Its leader sets the highest level that the initial members support, and ignores
// those that have neither responded nor ever connected. If such a member runs an earlier release, it stops at the log entry that sets the
// level. The leader then publishes itself, and the others wait for that. Afterwards only LevelMonitor raises the level.
//
// A founder that has connected and then stays silent keeps etcd at its first level. A service would drop failed work there, so its leader
// ignores that founder too, once a majority has responded.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/node/cluster/level_monitor.h"
#include "core/node/forwarding/peer_round.h"
#include "core/node/request/context.h"
#include "core/node/request/reconciler.h"
#include "core/peer/member.h"

namespace node::inline lockstep_internal {

class FoundingListener {
 public:
  // The level is set. Called once; from within Founding::start() if the cluster is not new.
  virtual void on_founded() = 0;

 protected:
  ~FoundingListener() = default;
};

class Founding final : private io::Timer, private PeerRoundListener {
 public:
  Founding(Context& context, const peer::Member& member, AgreedLevel level, FoundingListener& listener)
      : context_(context), member_(member), level_(std::move(level)), listener_(listener), round_(context.world, *this) {}
  ~Founding() { stop(); }
  Founding(const Founding&) = delete;
  Founding& operator=(const Founding&) = delete;

  void start() { on_timer(); }
  // The leader has changed. May be called from within a call into the replica.
  void on_leader();
  void stop();

 private:
  void on_timer() override;
  void on_round_over(std::vector<PeerResponse> responses) override;
  void on_raised();
  void advance();
  void cancel();
  void poll_later();
  void finish();

  Context& context_;
  const peer::Member& member_;
  const AgreedLevel level_;
  FoundingListener& listener_;
  PeerRound round_;
  Reconciler reconciler_{context_, [this](const Reconciler::Result& result) { result ? on_raised() : poll_later(); }};
  std::uint32_t round_count_ = 0;
  std::uint32_t unimplemented_count_ = 0;  // the rounds in which a founder has not known the request
  base::Instant first_round_at_;           // valid once a round has begun
  std::uint32_t target_ = 0;               // the level that the members support
  base::Term target_term_;                 // in which this member has polled them for it
  bool is_over_ = false;
};

// Whether any member has published itself.
bool is_founded(const Members& members);

}  // namespace node

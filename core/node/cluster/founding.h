// core/node/cluster/founding.h: a cluster gets a level at which it may serve, before any member publishes itself and serves clients.
//
// A cluster is *new* until a member has published itself. Its leader sets the highest level that the initial members support. It then
// publishes itself, and the others wait for that. Afterwards only LevelMonitor raises the level.
//
// An *old* cluster has served below the floor (level.h). Its leader raises it to exactly the floor. That is irreversible, so a member that
// awaits a finalization (upgrade_service.h) holds it back. The leader decides again after a crash, because only the entry itself is stored.
//
// In both cases the leader waits while a member responds with a level below the floor. It ignores members that have never connected. It
// ignores the other silent ones after some seconds, if a majority has responded; otherwise a cluster that has lost a member would never
// serve. If such a member runs an earlier release, it stops at the entry that sets the level.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/node/request/context.h"
#include "core/node/request/reconciler.h"
#include "core/peer/member.h"

namespace node::inline lockstep_internal {

// A number that the whole cluster agrees on, and that only rises.
struct AgreedLevel {
  std::string_view path;        // the peer request to which a member responds with its `supported`, in digits
  std::uint32_t supported = 1;  // the highest that this member supports
  std::function<std::uint32_t()> current;
  std::function<std::string(std::uint32_t level, std::uint32_t target)> raise_command;
  std::function<void()> log_raised;
  // The next level on the way to `target`, which is above the current one; nullopt if the cluster must wait.
  std::function<std::optional<std::uint32_t>(std::uint32_t target)> step = [](std::uint32_t target) { return target; };
  // Whether a new cluster may begin to serve clients.
  std::function<bool(bool has_target, bool has_step)> is_usable = [](bool has_target, bool /*has_step*/) { return has_target; };
  std::uint32_t floor = 0;  // no cluster serves below it
};
// `context` outlives the result.
AgreedLevel feature_level(const Context& context);

// The request with which the leader of a new cluster asks for a level. No member holds that back.
inline constexpr std::string_view kFoundingRequest = "founding";

class FoundingListener {
 public:
  // The level is set. Called once; from within Founding::start() if the cluster is neither new nor old.
  virtual void on_founded() = 0;
  // The cluster is old, and has not risen at once, so it may need its operator. Called at most once.
  virtual void on_held_below_floor() = 0;

 protected:
  ~FoundingListener() = default;
};

class Founding final {
 public:
  Founding(Context& context, const peer::Member& member, AgreedLevel level, FoundingListener& listener)
      : context_(context),
        member_(member),
        level_(std::move(level)),
        listener_(listener),
        round_(context.world, io::call_to<&Founding::on_round_over>(this)) {}
  ~Founding() { stop(); }
  Founding(const Founding&) = delete;
  Founding& operator=(const Founding&) = delete;

  void start() { on_timer(); }
  // The leader has changed. May be called from within a call into the replica.
  void on_leader();
  void stop();

 private:
  void on_timer();
  void on_round_over(std::vector<PeerResponse> responses);
  void on_raised();
  void advance();
  void watch_old_cluster(const replica::Status& status);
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
  base::Instant first_round_at_;            // valid once a round has begun
  std::uint32_t target_ = 0;                // the level that the members support
  base::Term target_term_;                  // in which this member has polled them for it
  std::optional<base::Instant> old_since_;  // since when an old cluster has been unable to rise
  bool is_reported_ = false;
  bool is_over_ = false;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node

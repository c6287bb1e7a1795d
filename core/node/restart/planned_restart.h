// core/node/restart/planned_restart.h: gets the cluster's permission for a restart that can wait, and hands over leadership.
//
//   idle -> waiting -> asking -> handing_over (only a leader) -> permitted
//              ^---------'-----------'  refused, or too slow
//
// Invariant: of all voters, at most one is between its permission and serving again, and all others were serving when it asked.
//
//   state          the member                                                  other members' requests
//   idle           serves, and needs no restart                                may be granted
//   waiting        serves, until it is ready to restart and may ask again      may be granted
//   asking         serves, and has sent its request                            are refused
//   handing_over   serves, and transfers its leadership                        are refused
//   permitted      serves for a moment, unless the permission has expired      are refused
//   stopped        finishes its requests, and restarts                         get no response, which counts as a refusal
//
// No state is durable. A crash in any state leaves the member's files as any other crash does, and the next process begins in `idle`.
//
// The member asks all other voters, and each must agree. The leader also checks the quorum and the voters' logs.
// A voter refuses from the moment that it asks for itself until its next process serves clients. Of two members that ask, at least one
// therefore refuses the other. This needs no clock and no state on the leader, so it holds across elections and crashes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/checks.pb.h"
#include "core/node/forwarding/peer_round.h"
#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

class PlannedRestart final {
 public:
  struct Callbacks {
    // Why the member should not restart now, or an empty string. It is checked before the request, and again after the permission.
    io::CallbackOf<std::string_view()> obstacle;
    io::Callback on_asked;
    // Called once, on a separate turn. It must call stop().
    io::Callback on_permitted;
  };

  // Construct it when the member begins to serve clients. `context` outlives it.
  PlannedRestart(Context& context, Callbacks callbacks);
  PlannedRestart(const PlannedRestart&) = delete;
  PlannedRestart& operator=(const PlannedRestart&) = delete;
  ~PlannedRestart() { stop(); }

  // Asks until the restart is permitted. Further calls have no effect.
  void begin();
  void stop();
  // Returns the RestartResponse for another member's RestartRequest.
  std::optional<std::string> respond(std::string_view message) const;

 private:
  enum class Stage : std::uint8_t { idle, waiting, asking, handing_over, permitted, stopped };
  using Request = lockstep::records::RestartRequest;

  void on_timer();
  void on_round_over(const std::vector<PeerResponse>& responses);
  void request_permission();
  void check_handover();
  void retry(const std::string& reason);
  void wait(Stage stage, base::Duration time);
  bool leads() const;
  // Both return an empty string if they agree.
  std::string voter_refusal(const Request& request) const;
  std::string leader_refusal(const Request& request) const;

  Context& context_;
  const Callbacks callbacks_;
  const base::Instant serves_since_;
  Stage stage_ = Stage::idle;
  PeerRound round_;
  Request request_;
  base::Instant asked_at_;
  base::Instant next_warning_at_;
  std::uint64_t attempts_ = 0;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node

// core/node/cluster/agreement.h: base class for a cluster-wide change that the leader proposes once all members are ready for it.
//   idle -> asking (every member) -> proposed -> waiting -> asking …
//
// The leader does not poll the members while is_reached() is true.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/group.h"
#include "core/node/request/background_task.h"
#include "core/node/request/context.h"
#include "core/node/request/reconciler.h"
#include "core/peer/peer_question.h"
#include "core/replica/replica.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class Agreement : public BackgroundTask {
 public:
  ~Agreement() override;

  void start() final { on_group(); }
  void on_leader(base::MemberId leader) final;
  void on_group() final;
  void stop() final;

 protected:
  // Sends an empty request to `path` on each member, once per `interval`. An interval of 0 disables it.
  Agreement(Context& context, std::string_view path, base::Duration interval = std::chrono::seconds(4));

  virtual bool is_reached() const = 0;
  // Returns the command to propose, if any. `answers` has an element per other member, which is nullopt if it did not respond.
  virtual std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) = 0;
  virtual void on_agreed() = 0;  // the command was applied

  const io::World& world_;

 private:
  void on_timer();
  void on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> answer);
  void pause();
  void propose_from_poll();

  const std::string path_;
  const base::Duration interval_;
  const Context& member_;
  replica::Replica& replica_;
  PeerAddresses others_;
  std::vector<std::unique_ptr<peer::PeerQuestion>> questions_;  // one per member that has an address
  bool is_stopped_ = false;
  bool is_leading_ = false;
  Reconciler reconciler_;
  // State of the current round.
  std::size_t open_count_ = 0;
  std::vector<std::optional<std::string>> answers_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node

// core/etcd/standby/follower.h: the background task of a standby (docs/decisions/0015-standby.md).
//
// On the leader it runs one session after another, as the replicated phase demands. On every member it opens the client port after a promotion.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/etcd/standby/silence_check.h"
#include "core/etcd/standby/source_link.h"
#include "core/node/request/background_task.h"

namespace etcd {

class Follower final : public node::BackgroundTask, private io::EndOfTurn, private io::Timer {
 public:
  explicit Follower(ServiceContext& context);
  ~Follower() override { stop(); }

  // Calls `listen` once the cluster is no standby, and again until it succeeds: a member of the source may still hold the port.
  void open_after_promotion(std::function<base::Status()> listen);

  void on_leader(base::MemberId leader) override;
  void stop() override;

 private:
  // A session with the part that works in it.
  template <typename Part>
  struct Slot {
    // Whether another session may start. Destroys one that is over.
    bool is_free(base::Instant now);
    std::optional<Session> session;
    std::optional<Part> part;
    base::Instant next_at;
  };

  void on_timer() override { on_end_of_turn(); }
  void on_end_of_turn() override;
  void on_new_phase();
  void open_port();
  void lead();
  void follow();
  void on_session_end(const std::string& problem);
  void cancel_sessions();
  const standby::State& state() const { return context_.machine.standby().state(); }

  ServiceContext& context_;
  std::function<base::Status()> listen_;
  std::string listen_error_;
  bool is_leading_ = false;
  bool is_stopped_ = false;
  standby::Phase phase_ = standby::NONE;  // as last seen
  std::uint64_t fence_ = 0;
  LinkMemory memory_;
  std::size_t endpoint_ = 0;
  std::string problem_;  // of the last session, for the next one to report
  Slot<SourceLink> link_;
  Slot<SilenceCheck> silence_;
};

}  // namespace etcd

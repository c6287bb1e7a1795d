// core/etcd/standby/follower.h: the background task of a standby (docs/decisions/0015-standby.md).
//
// On the leader it runs one session after another, as the replicated phase demands. On every member it opens the client port after a promotion.
//
// States. The phase is part of the replicated state (docs/formats/standby.md):
//
//   NONE -> COPYING -> FOLLOWING -> FENCING -> FENCED -> WAITING -> PROMOTED
//                                -> FORCE_WAITING -> FORCING -> PROMOTED
//
// An abort leads from any phase between FOLLOWING and FORCING back to FOLLOWING, and increments the number of the fence.
//
// Invariants. check_invariants() asserts the part of them that the standby's own state shows, and the simulator checks the rest.
//
//   1. Readers see exactly the source's keys at the published revision, which never decreases. Rows above it are staged and invisible.
//   2. Until PROMOTED, only steps of the newest session change data. A session takes its data from one member of the source, and only
//      after a majority has confirmed that member (majority_check.h).
//   3. The source's fence is lifted only after an abort of its promotion is committed. So from FENCED on, the source takes no writes.
//   4. FORCING and PROMOTED are never left by an abort, and a promoted cluster has no staged rows.
//
// Crashes. The leader keeps nothing that the next one needs, and `lockstep promote` keeps nothing at all. A crash of either leaves:
//
//   NONE, COPYING   staged rows, and no data for readers. The snapshot's file has no name, so it is gone. The next leader continues the
//                   staged rows from a new snapshot.
//   FOLLOWING       the published revision, and perhaps staged rows, which the next watch or snapshot continues. The fence of an aborted
//                   promotion may remain until the next leader reaches the source.
//   FENCING         a source that may be fenced. The next leader raises the same fence, and compares again.
//   FENCED          a fenced source and equal data. Neither cluster takes writes until `promote` runs again, with or without --abort.
//   WAITING         the same, but the next leader finishes the promotion by itself once the source is silent.
//   FORCE_WAITING   as FOLLOWING, and the next leader enters FORCING once the source is silent.
//   FORCING         staged rows that are partly undone. The next leader undoes the rest, and promotes.
//   PROMOTED        an ordinary cluster. The source stays fenced, unless the promotion was forced.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/etcd/standby/silence_check.h"
#include "core/etcd/standby/source_link.h"
#include "core/node/request/background_task.h"

namespace etcd::inline lockstep_internal {

class Follower final : public node::BackgroundTask {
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

  void on_timer() { on_end_of_turn(); }
  void on_end_of_turn();
  void check_invariants();
  void on_new_phase();
  void open_port();
  void lead();
  bool may_have_fence() const;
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
  std::int64_t revision_ = 0;
  LinkMemory memory_;
  std::size_t endpoint_ = 0;
  std::string problem_;  // the error of the last session, for the next one to report
  Slot<SourceLink> link_;
  Slot<SilenceCheck> silence_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace etcd

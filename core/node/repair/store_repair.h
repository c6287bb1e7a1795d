// core/node/repair/store_repair.h: a member that has started fenced gets a new store from the leader, under the same WAL and ID.
//
//   waiting (for a sound quorum) -> quarantining -> requesting a snapshot <-> receiving -> the WAL names the new store: restart
//
// Every stage needs a confirmed repair (judgement.h). If the confirmation expires, the member waits or refuses as it would after a crash.
#pragma once

#include <memory>
#include <set>

#include "core/node/cluster/peer_group.h"
#include "core/node/repair/repair_context.h"
#include "core/node/repair/survey.h"
#include "core/peer/member.h"
#include "storage/sqlite/receiver.h"

namespace node::inline lockstep_internal {

class StoreRepair final : private io::Workers {
 public:
  // `damage` is the member's error if the repair is refused. Requires: the replica has started fenced.
  StoreRepair(RepairContext& context, peer::Member& member, sqlite::BackendOptions options, base::Error damage);

  // A sound quorum has confirmed the repair, or the new store is complete. Other damaged members wait for such a member.
  bool is_confirmed() const { return replica_.is_installing() || !sources_.empty(); }
  void on_configuration() {
    if (peers_ != nullptr) peers_->follow();
  }
  // Implements replica::RepairListener::receive_store().
  std::unique_ptr<replica::SnapshotSink> receive(base::MemberId from, const base::StoreMark& mark);

  void stop();
  // Call it after stop(), before the member is destroyed.
  void release() { survey_.reset(); }
  // Completes when no job is running. Requires: stop() was called, and the replica is closed.
  void close(io::Completion& done) { receiver_.close(done); }

 private:
  enum class Stage : std::uint8_t { waiting, quarantining, requesting, stopped };

  void on_survey(const SurveyResult& result);
  bool is_log_full() const;
  void quarantine();
  // Opens the work queue of the snapshot receiver. The state machine has one too, and the names of queues must be unique.
  std::unique_ptr<io::WorkQueue> open_queue(std::string_view /*owner*/) override { return context_.world.workers.open_queue("new store"); }
  std::unique_ptr<io::ExternalCall> call(std::function<std::string()> function, io::ExternalCallListener& listener) override {
    return context_.world.workers.call(std::move(function), listener);
  }

  RepairContext& context_;
  replica::Replica& replica_;
  const sqlite::BackendOptions options_;
  const base::Error damage_;
  Stage stage_ = Stage::waiting;
  std::set<base::MemberId> sources_;  // the sound quorum that has confirmed the repair, or empty
  // These two use the member, which is destroyed before the receiver.
  std::unique_ptr<PeerGroup> peers_;
  std::unique_ptr<Survey> survey_;
  sqlite::Receiver receiver_;
};

}  // namespace node

#include "core/node/repair/store_repair.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/node/repair/files.h"
#include "core/node/state/machine.h"
#include "storage/sqlite/directory.h"

namespace node::inline lockstep_internal {

StoreRepair::StoreRepair(RepairContext& context, peer::Member& member, sqlite::BackendOptions options, base::Error damage)
    : context_(context),
      replica_(member.replica()),
      options_(std::move(options)),
      damage_(std::move(damage)),
      peers_(std::make_unique<PeerGroup>(member.world(), member, nullptr, base::Duration())),
      receiver_({context.world.clock, context.world.loop, context.world.disk, context.world.network, context.world.random, *this,
                 context.world.observer},
                options_) {
  ASSERT(replica_.is_fenced());
  peers_->begin(false);
  const wal::Identity& self = replica_.identity();
  survey_ = std::make_unique<Survey>(member.world(), DamagedMember{self.cluster, self.member, {}, true},
                                     peers_of(replica_.configuration(), self.member), io::call_to<&StoreRepair::on_survey>(this));
}

void StoreRepair::on_survey(const SurveyResult& result) {
  const base::MemberId self = replica_.identity().member;
  if (result.removed.contains(self)) return context_.host.on_removed_elsewhere();
  peers_->hear(result.members);
  survey_->set_acknowledges_entries(!is_log_full());
  survey_->set_followed(replica_.status().leader);
  // The new store is complete, and the restart follows.
  if (replica_.is_installing()) return context_.world.observer.reached(base::Mark::repair_survey_during_install);
  if (!result.refusal.empty()) return context_.refuse(damage_, result.refusal);
  if (result.leader != base::MemberId::none && result.listed_id == base::MemberId::none) {
    sources_.clear();
    return survey_->log_waiting("a snapshot", "the leader does not list this member; add it again, with an empty data directory");
  }
  sources_ = result.quorum;
  if (result.leader == base::MemberId::none) return survey_->log_waiting(result);
  if (stage_ == Stage::waiting) quarantine();
  if (stage_ != Stage::requesting) return;
  survey_->request(result, self, base::MemberId::none);
  survey_->log_waiting("a snapshot", "it has requested one from member " + to_text(result.leader) + "; both log a transfer that fails");
}

// A fenced replica drops no entries, so it stops accepting them at these limits.
bool StoreRepair::is_log_full() const {
  const raft::Log& log = replica_.log();
  return log.entry_count() >= context_.tuning.kept_entries_max || log.size_bytes() >= context_.tuning.kept_bytes_max;
}

void StoreRepair::quarantine() {
  ASSERT(stage_ == Stage::waiting);
  ASSERT(!sources_.empty());  // only a sound quorum makes the old store dispensable
  stage_ = Stage::quarantining;
  const base::MemberId self = replica_.identity().member;
  const base::StoreGeneration store = replica_.store_generation();
  const RepairRecord* const fence = find_fence(context_.records, self, store);
  const RepairRecord record = fence != nullptr ? *fence : context_.begin(RepairCause::store, self, store.value(), damage_.detail);
  const auto work = [record, is_new = fence == nullptr, prefix = options_.directory_prefix, store](io::Disk& disk) {
    const std::string directory = sqlite::directory_of(prefix, store);
    // A failed start has not removed what an interrupted snapshot left behind.
    base::Marks unused;
    if (base::Status removed = sqlite::remove_other_generations(disk, prefix, store, unused); !removed) return removed;
    const base::Status written = is_new ? write_repair(disk, record) : base::Status();
    if (written) return quarantine_directories(disk, record, {directory});
    // On a full disk, only the store itself can provide the space for its fence. The next attempt writes the record.
    const base::Status discarded = written.error().code == base::Code::no_space ? discard_store(disk, directory) : base::Status();
    return discarded ? written : discarded;
  };
  context_.submit(work, [this] {
    ASSERT(stage_ == Stage::quarantining);
    stage_ = Stage::requesting;
    context_.watch_quarantine();
    context_.world.observer.log(io::Level::warn, "a sound quorum has confirmed the repair; moved the store to the quarantine");
    context_.host.on_repair_step(RepairStep::store_quarantined);
  });
}

std::unique_ptr<replica::SnapshotSink> StoreRepair::receive(base::MemberId from, const base::StoreMark& mark) {
  if (stage_ != Stage::requesting || !sources_.contains(from)) {
    context_.world.observer.reached(base::Mark::repair_snapshot_declined);
    return nullptr;
  }
  // If the member crashes before the WAL names the new store, the record must keep it from opening the emptied one.
  ASSERT(find_fence(context_.records, replica_.identity().member, replica_.store_generation()) != nullptr);
  ASSERT(mark.generation > replica_.store_generation());
  return Machine::sink_for(receiver_.begin(mark));
}

void StoreRepair::stop() {
  stage_ = Stage::stopped;
  if (survey_ != nullptr) survey_->stop();
  peers_.reset();
}

}  // namespace node

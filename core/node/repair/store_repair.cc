#include "core/node/repair/store_repair.h"

#include <utility>

#include "core/node/repair/files.h"
#include "core/node/state/machine.h"
#include "storage/sqlite/directory.h"

namespace node {

StoreRepair::StoreRepair(RepairContext& context, peer::Member& member, sqlite::BackendOptions options, base::Error damage)
    : context_(context),
      replica_(member.replica()),
      options_(std::move(options)),
      damage_(std::move(damage)),
      peers_(std::make_unique<PeerGroup>(member.world(), member, nullptr, base::Duration())),
      receiver_({context.world.clock, context.world.loop, context.world.disk, context.world.network, context.world.random, *this,
                 context.world.observer},
                options_) {
  peers_->begin(false);
  const wal::Identity& self = replica_.identity();
  SurveyListener& listener = *this;
  survey_ = std::make_unique<Survey>(member.world(), DamagedMember{self.cluster, self.member},
                                     peers_of(replica_.configuration(), self.member), listener);
}

void StoreRepair::on_survey(const SurveyResult& result) {
  const base::MemberId self = replica_.identity().member;
  if (result.removed.contains(self)) return context_.host.on_removed_elsewhere();
  peers_->hear(result.members);
  // Once the old store is gone, only a new one helps.
  if (!result.refusal.empty() && stage_ == Stage::waiting) return context_.refuse(damage_, result.refusal);
  if (result.leader == base::MemberId::none) return survey_->log_waiting();
  sources_ = result.quorum;
  if (stage_ == Stage::waiting) quarantine();
  if (stage_ == Stage::requesting && !replica_.is_installing()) survey_->request(result, self, base::MemberId::none);
}

void StoreRepair::quarantine() {
  stage_ = Stage::quarantining;
  const base::MemberId self = replica_.identity().member;
  const base::StoreGeneration store = replica_.store_generation();
  const RepairRecord* const fence = find_fence(context_.records, self, store);
  const RepairRecord record = fence != nullptr ? *fence : context_.begin(RepairCause::store, self, store.value(), damage_.detail);
  const auto work = [record, is_new = fence == nullptr,
                     directory = sqlite::directory_of(options_.directory_prefix, store)](io::Disk& disk) {
    const base::Status written = is_new ? write_repair(disk, record) : base::Status();
    return written ? quarantine_directories(disk, record, {directory}) : written;
  };
  context_.submit(work, [this] {
    stage_ = Stage::requesting;
    context_.world.observer.log(io::Level::warn, "a sound quorum has confirmed the repair; moved the store to the quarantine");
    context_.host.on_repair_step(RepairStep::store_quarantined);
  });
}

std::unique_ptr<replica::SnapshotSink> StoreRepair::receive(base::MemberId from, const base::StoreMark& mark) {
  if (stage_ != Stage::requesting || !sources_.contains(from)) return nullptr;
  return Machine::sink_for(receiver_.begin(mark));
}

void StoreRepair::stop() {
  sources_.clear();
  if (survey_ != nullptr) survey_->stop();
  peers_.reset();
}

}  // namespace node

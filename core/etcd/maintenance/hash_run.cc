#include "core/etcd/maintenance/hash_run.h"

#include "core/base/mark.h"
#include "core/etcd/measures.h"

namespace etcd::inline lockstep_internal {

void HashRun::start(std::int64_t revision) {
  revision_ = revision;
  began_at_ = context_.world.clock.now();
  generation_ = context_.machine.generation();
  scan_.emplace(context_.machine.scan_hash(revision));
  slices_.add(*this);
}

void HashRun::start_quick() {
  start(0);
  quick_.emplace(context_.machine.store(), context_.machine.store().current());
}

void HashRun::stop() {
  node::Sliced::unlink();
  scan_.reset();
  quick_.reset();
}

void HashRun::run_slice() {
  if (context_.is_stopped) return end(std::unexpected(ErrorId::stopped));
  if (generation_ != context_.machine.generation()) {
    context_.world.observer.reached(base::Mark::hash_lost_store);
    return end(std::unexpected(kStoreReplaced));
  }
  if (quick_ && !quick_->is_overtaken()) {
    const std::optional<mvcc::KvHash> hash = quick_->run_slice(io::Slice::beside_others(context_.loop.budget()));
    return hash ? end(*hash) : slices_.add(*this);
  }
  for (const mvcc::KvHash& known : context_.machine.compaction_hashes()) {
    if (revision_ > 0 && known.revision == revision_) return end(known);
  }
  const std::expected<void, mvcc::RevisionError> prepared = scan_->prepare_slice();
  if (!prepared) {
    return end(std::unexpected(prepared.error() == mvcc::RevisionError::future ? ErrorId::future_rev : ErrorId::compacted));
  }
  const Tuning& tuning = context_.config.tuning;
  const base::Result<bool> done = scan_->run_slice({tuning.range_slice_rows, tuning.range_slice_bytes});
  if (!done) {
    end(std::unexpected(ErrorId::stopped));
    return context_.failure.on_read_failed(done.error());
  }
  if (!*done) return slices_.add(*this);
  end(scan_->result());
}

void HashRun::end(const std::expected<mvcc::KvHash, ErrorId>& hash) {
  const std::expected<mvcc::KvHash, ErrorId> kept = hash;  // a copy, because `hash` may point into the scan
  scan_.reset();
  quick_.reset();
  if (kept) context_.world.observer.measures().add(measure::kHashAtRevision, context_.world.clock.moment() - began_at_);
  on_hash_(kept);
}

}  // namespace etcd

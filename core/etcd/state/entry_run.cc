#include "core/etcd/state/entry_run.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/etcd/answer.h"
#include "io/fresh_memory.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

void EntryRun::begin(mvcc::Store& store, std::unique_ptr<KeyEntry> entry) {
  ASSERT(!is_open());
  store_ = &store;
  entry_ = std::move(entry);
  entry_->response.set_part_bytes(limits_.response_part_bytes);
  stage_ = Stage::changing;
  refused_.reset();
  store_->begin_entry();
}

void EntryRun::leave() {
  if (entry_ != nullptr && entry_->is_large()) off_loop_.free(std::shared_ptr<KeyEntry>(std::move(entry_)));
  entry_.reset();
}

base::Status EntryRun::run(const io::Slice& slice, std::string* answer) {
  ASSERT(is_open());
  const bool has_whole_slice = stage_ == Stage::ending;
  do {
    switch (stage_) {
      case Stage::changing:
        if (base::Status changed = change(slice); !changed) return changed;
        break;
      case Stage::answering: answer_some(answer); break;
      case Stage::ending:
        end_some(slice, has_whole_slice);
        if (is_open() && !has_whole_slice) return {};
        break;
      case Stage::abandoning:
        if (!store_->abandon_some(slice.left(io::Work::row_added))) break;
        if (answer != nullptr) node::append_error(*answer, *refused_);
        leave();
        break;
    }
  } while (is_open() && !slice.is_over());
  return {};
}

base::Status EntryRun::change(const io::Slice& slice) {
  const base::Result<Refusal> refused = entry_->change(slice);
  if (!refused) {  // the member stops
    store_->abandon_entry();
    leave();
    return base::fail(refused.error());
  }
  refused_ = *refused;
  if (refused_) stage_ = Stage::abandoning;
  else if (entry_->is_changed()) stage_ = Stage::answering;
  return {};
}

// The replica needs the response in one string, so copy it there part by part.
void EntryRun::answer_some(std::string* answer) {
  if (answer != nullptr && entry_->response.is_dropped()) node::append_error(*answer, ErrorId::response_dropped);
  if (answer != nullptr && answer->empty()) {
    answer->reserve(entry_->response.size() + 1);
    node::begin_ok(*answer);
    parts_ = entry_->response.take();
    next_part_ = 0;
  }
  if (next_part_ < parts_.size()) {
    std::string& part = parts_[next_part_++];
    io::pay_for_fresh_copy(store_->budget(), part.size());
    answer->append(part);
    base::release(part);
  }
  if (next_part_ < parts_.size()) return;
  parts_.clear();
  next_part_ = 0;
  stage_ = Stage::ending;
}

// Watchers get an entry's changes directly only if one slice ends it; otherwise they read the rows later. So a small entry waits for a
// whole slice.
void EntryRun::end_some(const io::Slice& slice, bool has_whole_slice) {
  const std::uint64_t rows_max = slice.left(io::Work::row_kept);
  if (store_->change_count() > rows_max && !has_whole_slice) return;
  if (!store_->end_some(rows_max)) return;
  entry_->end();
  leave();
}

}  // namespace etcd

#include "storage/sqlite/cold_rows.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "storage/sqlite/reader.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

namespace {
constexpr std::uint64_t kPageCacheBytes = 256U << 10U;  // for the inner pages; the kernel has the rest
}  // namespace

class ColdRows::Reading final : private io::Job {
 public:
  Reading(ColdRows& rows, std::size_t number) : rows_(rows), queue_(rows.workers_.open_queue("cold rows " + std::to_string(number))) {}

  bool is_under_way() const { return store_ != nullptr; }
  void begin(Store& store, RowWait& wait) {
    store_ = &store;
    ids_ = std::exchange(wait.ids_, {});
    wait_.push_back(wait);
    ++rows_.working_count_;
    queue_->submit(*this);
  }

 private:
  void run() override {
    const Call call(*store_);
    if (reader_ == nullptr) {
      base::Result<std::unique_ptr<Reader>> opened = Reader::open(*store_, kPageCacheBytes, ReadsIn::job);
      if (!opened) return;
      reader_ = std::move(*opened);
    }
    for (const std::uint64_t id : ids_) {
      if (!reader_->read(Bucket::key, id)) break;
    }
    reader_->end_turn();
  }

  void finished() override {
    Store& store = *std::exchange(store_, nullptr);
    --rows_.working_count_;
    if (!rows_.is_over_) rows_.start_waiting_reads(store);
    if (!wait_.is_empty()) wait_.pop_front().on_row_there();
    if (rows_.is_over_ && !rows_.is_working()) rows_.on_idle_();  // may destroy this object
  }

  ColdRows& rows_;
  Store* store_ = nullptr;  // null: idle
  std::vector<std::uint64_t> ids_;
  base::IntrusiveList<RowWait> wait_;           // the waiter for these rows; empty if it has cancelled
  std::unique_ptr<Reader> reader_;              // used by the job
  const std::unique_ptr<io::WorkQueue> queue_;  // destroyed first
};

ColdRows::ColdRows(io::Workers& workers, std::uint64_t threads_max, io::Callback on_idle)
    : workers_(workers), threads_max_(threads_max), on_idle_(on_idle) {
  ASSERT(threads_max > 0);
}
ColdRows::~ColdRows() = default;

void ColdRows::bring(Store& store, std::vector<std::uint64_t> ids, RowWait& wait) {
  ASSERT(!is_over_);
  wait.ids_ = std::move(ids);
  waiting_.push_back(wait);
  start_waiting_reads(store);
}

void ColdRows::start_waiting_reads(Store& store) {
  while (!waiting_.is_empty()) {
    auto idle = std::find_if(readings_.begin(), readings_.end(), [](const auto& one) { return !one->is_under_way(); });
    if (idle == readings_.end()) {
      if (readings_.size() == threads_max_) return;
      idle = readings_.insert(idle, std::make_unique<Reading>(*this, readings_.size() + 1));
    }
    (*idle)->begin(store, waiting_.pop_front());
  }
}

void ColdRows::end() {
  is_over_ = true;
  while (!waiting_.is_empty()) waiting_.pop_front().on_row_there();
}

}  // namespace sqlite

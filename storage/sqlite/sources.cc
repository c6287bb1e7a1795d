#include "storage/sqlite/sources.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "storage/sqlite/row_reader.h"
#include "storage/sqlite/snapshot_reader.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

// Whoever keeps checkpoints from getting further, and how long he may.
class Sources::Pin : public base::ListNode<Pin> {
 public:
  // `bytes`: about how much there is to read.
  Pin(Sources& sources, std::uint64_t bytes, std::uint64_t budget) : sources_(sources), bytes_(bytes), budget_(budget) { sources_.open_.push_back(*this); }

  std::uint64_t budget() const { return budget_; }
  // It reads what it likes, so nothing shows how long it will stay.
  bool is_open_ended() const { return bytes_ == 0; }
  // True: more than `wal_bytes`. Twice as fast as it has been read `-wal` may have grown: whoever writes may be slowed later.
  bool extend_budget(std::uint64_t wal_bytes) {
    const std::uint64_t most = sources_.options_.snapshot_wal_bytes_max;
    if (read_percent() == 0 || wal_bytes / 2 > most / 100 * read_percent()) return false;
    while (budget_ <= wal_bytes && budget_ < most) budget_ = std::min(2 * budget_, most);
    return budget_ > wal_bytes;
  }
  // Leaves the list, and lets go as soon as nobody reads.
  virtual void cut_off() = 0;
  virtual void end_work() {}

 protected:
  ~Pin() = default;
  std::uint64_t read_percent() const { return bytes_ == 0 ? 0 : read_bytes_ * 100 / bytes_; }

  Sources& sources_;  // gone, perhaps, once this was cut off
  const std::uint64_t bytes_;
  std::uint64_t read_bytes_ = 0;

 private:
  std::uint64_t budget_;
};

std::size_t Sources::count() {
  std::size_t count = ending_count_;
  open_.visit([&count](const Pin& /*pin*/) { ++count; });
  return count;
}

class Sources::Source final : public Snapshot, public Pin {
 public:
  Source(Sources& sources, std::unique_ptr<SnapshotReader> reader, std::uint64_t store_bytes, std::uint64_t budget)
      : Pin(sources, store_bytes, budget), applied_(reader->header().applied.index), reader_(std::move(reader)) {}
  ~Source() override {
    if (reader_ == nullptr) return;
    Source::cut_off();
    sources_.on_source_gone_();
  }

  base::LogIndex applied() const override { return applied_; }

  base::Result<bool> read(std::size_t bytes, std::string& piece) override {
    if (reader_ == nullptr) {
      return base::fail(base::Code::overloaded, "the snapshot at log index " + base::to_text(applied_) +
                                                    " was aborted: the store's -wal file grew past its limit during the transfer");
    }
    const std::size_t before = piece.size();
    const base::Result<bool> more = reader_->read(bytes, piece);
    read_bytes_ += piece.size() - before;
    if (!more || *more) return more;
    sources_.on_read_to_end();
    return false;
  }

  Progress progress() const override { return {read_bytes_, bytes_, sources_.wal_bytes_, sources_.options_.snapshot_wal_bytes_max}; }

  void cut_off() override {
    reader_.reset();
    unlink();
  }

 private:
  const base::LogIndex applied_;
  std::unique_ptr<SnapshotReader> reader_;  // null: cut off
};

//   idle -> in a job -> idle    either -> cut off, but the reader stays until the job ends
class Sources::RowSource final : public RowSnapshot, public Pin, private io::Job {
 public:
  RowSource(Sources& sources, Store& store, io::WorkQueue& queue, std::unique_ptr<RowReader> reader, std::uint64_t bytes, std::uint64_t budget)
      : Pin(sources, bytes, budget), store_(store), queue_(queue), applied_(reader->applied()), state_(reader->state()),
        reader_(std::move(reader)) {}
  ~RowSource() override {
    if (reader_ == nullptr) return;
    if (is_cut_off_) --sources_.ending_count_;  // in a job: the member has crashed
    else if (read_percent() >= kReadToEndPercent) sources_.on_read_to_end();
    unlink();
    reader_.reset();
    sources_.on_source_gone_();
  }

  base::EntryId applied() const override { return applied_; }
  base::Hash128 state() const override { return state_; }

  base::Status submit(RowWork& work) override {
    ASSERT(work_ == nullptr);
    if (is_cut_off_) return base::fail(why_);
    work_ = &work;
    ++sources_.work_count_;
    queue_.submit(*this);
    return {};
  }

  void interrupt() override {
    if (reader_ != nullptr) reader_->interrupt();
  }
  base::Status status() const override { return is_cut_off_ ? base::fail(why_) : base::Status(); }

  void cut_off() override {
    cut_off_for({base::Code::overloaded, "the snapshot was read too slowly: the store's -wal file grew past its limit"});
  }
  void end_work() override { cut_off_for({base::Code::unavailable, "the store is closing"}); }

 private:
  // The file has more than the rows, and how much differs.
  static constexpr std::uint64_t kReadToEndPercent = 80;

  void run() override {
    const Call call(store_);
    done_ = work_->run(*reader_);
  }

  void finished() override {
    Sources& sources = sources_;
    const base::Status done = std::move(done_);
    read_bytes_ += reader_->take_read_bytes();
    const bool lets_go = is_cut_off_;
    if (lets_go) {
      reader_.reset();
      --sources.ending_count_;
    }
    --sources.work_count_;
    std::exchange(work_, nullptr)->finished(done);  // who may destroy this
    if (lets_go) sources.on_source_gone_();
  }

  void cut_off_for(base::Error why) {
    ASSERT(!is_cut_off_);
    is_cut_off_ = true;
    why_ = std::move(why);
    unlink();
    interrupt();
    if (work_ == nullptr) reader_.reset();
    else ++sources_.ending_count_;
  }

  Store& store_;
  io::WorkQueue& queue_;
  const base::EntryId applied_;
  const base::Hash128 state_;
  std::unique_ptr<RowReader> reader_;  // null: cut off, and no job is under way
  bool is_cut_off_ = false;
  base::Error why_{base::Code::unavailable, {}};  // once it is
  RowWork* work_ = nullptr;                       // under way
  base::Status done_;                             // of the last one
};

Sources::Sources(const BackendOptions& options, io::Callback on_source_gone)
    : options_(options), on_source_gone_(on_source_gone), next_budget_(options.snapshot_wal_bytes) {
  ASSERT(options.snapshot_wal_bytes >= options.wal_bytes_max);
  ASSERT(options.snapshot_wal_bytes_max >= options.snapshot_wal_bytes);
}

Sources::~Sources() { ASSERT(is_empty()); }

base::Result<std::unique_ptr<Snapshot>> Sources::take(Store& store, bool allows_volumes, std::uint64_t store_bytes, std::uint64_t wal_bytes) {
  wal_bytes_ = wal_bytes;
  base::Result<std::unique_ptr<SnapshotReader>> reader = SnapshotReader::open(store, allows_volumes);
  if (!reader) return base::fail(reader.error());
  return std::make_unique<Source>(*this, std::move(*reader), store_bytes, budget_of_new_source());
}

base::Result<std::unique_ptr<RowSnapshot>> Sources::take_rows(Store& store, io::WorkQueue& queue, unsigned times, std::uint64_t store_bytes,
                                                              std::uint64_t wal_bytes) {
  wal_bytes_ = wal_bytes;
  const Call call(store);
  base::Result<std::unique_ptr<RowReader>> reader = RowReader::open(store);
  if (!reader) return base::fail(reader.error());
  const std::uint64_t budget = times > 0 ? budget_of_new_source() : options_.snapshot_wal_bytes_max;
  return std::make_unique<RowSource>(*this, store, queue, std::move(*reader), times * store_bytes, budget);
}

// What an open-ended source has let `-wal` grow to does not count.
std::uint64_t Sources::budget_of_new_source() {
  bool has_open_ended = false;
  open_.visit([&has_open_ended](const Pin& pin) { has_open_ended = has_open_ended || pin.is_open_ended(); });
  return std::min(next_budget_ + (has_open_ended ? wal_bytes_ : 0), options_.snapshot_wal_bytes_max);
}

bool Sources::cut_off(std::uint64_t wal_bytes, bool needs_cleaning) {
  wal_bytes_ = wal_bytes;
  bool has_cut = false;
  base::IntrusiveList<Pin> kept;
  while (!open_.is_empty()) {
    Pin& source = open_.pop_front();
    const bool gives_way = needs_cleaning && source.is_open_ended();
    if (!gives_way && (wal_bytes < source.budget() || source.extend_budget(wal_bytes))) {
      kept.push_back(source);
      continue;
    }
    source.cut_off();
    has_cut = true;
    if (source.is_open_ended()) continue;
    // Not twice for two that had the same.
    next_budget_ = std::max(next_budget_, std::min(2 * source.budget(), options_.snapshot_wal_bytes_max));
  }
  open_.take_all(kept);
  return has_cut;
}

void Sources::cut_off_all() {
  while (!open_.is_empty()) open_.front().cut_off();
}

void Sources::end_work() {
  open_.visit([](Pin& pin) { pin.end_work(); });
}

void Sources::on_read_to_end() { next_budget_ = options_.snapshot_wal_bytes; }

}  // namespace sqlite

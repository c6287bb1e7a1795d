#include "storage/sqlite/backend.h"

#include <algorithm>
#include <array>
#include <deque>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "io/measure_list.h"
#include "io/slice.h"
#include "io/work_list.h"
#include "storage/sqlite/cold_rows.h"
#include "storage/sqlite/jobs.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/recent_packs.h"
#include "storage/sqlite/recent_rows.h"
#include "storage/sqlite/scrub.h"
#include "storage/sqlite/sources.h"
#include "storage/sqlite/space_guard.h"
#include "storage/sqlite/tail.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

namespace {

// A checkpoint that a reader kept from finishing is tried again after this long.
constexpr base::Duration kIncompleteDelay = std::chrono::milliseconds(5);


// A read that memory cannot answer ends its transaction with an error, and the next one begins another: that takes as long as so many rows.
constexpr std::uint64_t kRowsOfRefusal = 8;

// SQLite searches its list of free pages for each page that it returns to the disk. With more than so many, a step returns fewer.
constexpr std::uint64_t kFreePagesPerVacuumStep = 100'000;

// The WAL's syncs wait for those of cleaning. So it takes small steps, unless it has to keep pace with the writes or free space now.
constexpr std::int64_t kCleaningsPerBatchDelay = 4;
constexpr std::uint64_t kCleaningsPerVolume = 32;

// Dropped rows keep their memory until their batch is written. A restart applies their entries again, so this limits its time too.
constexpr std::uint64_t kBatchMemoryPerWrittenByte = 4;

constexpr int kScrubFailuresMax = 3;  // a disk that cannot read a place may be able to a moment later

}  // namespace

// Sealed batches become jobs one by one. Between jobs pump() decides what comes next, or after close() begin_closing_job():
//
//   opening -> idle -> writing -> idle -> checkpointing -> idle -> cleaning -> idle -> scrubbing -> idle …    any -> failed, closed
class Backend::Impl final : public JobListener, private Sources::Listener, private ScrubJobListener, private ColdRows::Listener {
 public:
  // Without a queue it opens its own.
  Impl(const io::World& world, BackendOptions options, io::WorkQueue* queue)
      : world_(world),
        options_(std::move(options)),
        own_queue_(queue == nullptr ? world.workers.open_queue("store") : nullptr),
        queue_(queue == nullptr ? *own_queue_ : *queue) {
    ASSERT(options_.batch_rows > 0);
    ASSERT(options_.batch_delays_max > 0);
    ASSERT(options_.wal_bytes_max >= 2 * kWalFrameBytes);
    ASSERT(options_.vacuum_pages > 0);
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  void open(const base::StoreMark& mark, base::LogIndex first_kept, RowVisitor& visitor, BackendListener& listener,
            io::Completion& done);
  void close(io::Completion& done);

  Tail& tail() {
    ASSERT(tail_ != nullptr);
    return *tail_;
  }
  void on_change();
  void on_other_row(Bucket bucket, std::uint64_t id) {
    if (bucket != Bucket::key) return;
    recent_.forget(id);
    packs_.forget(id);
  }
  void use_volumes() { uses_volumes_ = true; }
  void use_packs() { uses_packs_ = true; }
  std::shared_ptr<void> retire() { return std::make_shared<RecentPacks>(std::exchange(packs_, {})); }
  void withhold_batches(bool withholds) {
    withholds_batches_ = withholds;
    if (!withholds) pump();
  }
  void want_durable();
  void hurry() { hurried_batch_ = tail_->newest_batch(); }
  void shrink(ShrinkWait& wait);
  // With `wait`: as Backend::read_at_once().
  base::Result<std::optional<RowView>> read(Bucket bucket, std::uint64_t id, RowWait* wait = nullptr);
  base::Result<std::optional<std::string_view>> read_appended(std::uint64_t id, ReadKind kind);
  io::Budget& budget() const { return world_.loop.budget(); }
  io::ReplayHook& replay_hook() const { return world_.random.replay_hook(); }
  base::Result<Step> step_to(Bucket bucket, std::uint64_t from, base::Duration work_max);
  bool is_closing() const { return closed_ != nullptr; }
  const base::StoreMark& durable_mark() const { return durable_; }
  const Sizes& sizes() const { return sizes_; }
  std::size_t open_read_count() { return sources_.count(); }
  base::Result<std::unique_ptr<Snapshot>> take_snapshot();
  base::Result<std::unique_ptr<RowSnapshot>> take_rows(unsigned times);
  bool has_room_for(std::uint64_t row_bytes);
  bool is_tight() const { return room_.is_tight(tail_->bytes(), sizes_); }

  void on_opened() override;
  void on_batch_written() override;
  void on_cleaned() override;
  void on_checkpointed() override;
  void on_end_of_turn();

 private:
  enum class Stage : std::uint8_t { unopened, opening, idle, writing, cleaning, checkpointing, scrubbing, failed, closed };

  void pump();
  bool is_hurried() const { return tail_->taken_batch() < hurried_batch_; }
  bool is_log_waiting() const { return durable_.applied < wanted_durable_; }
  Pace job_pace() const;
  void time_job(io::Timed what, base::Duration elapsed, base::Duration rested);
  void write_batch();
  bool needs_space() const { return !shrinking_.is_empty() || refuses_data_ || is_tight(); }
  bool begin_cleaning();
  bool will_reuse_free_pages() const;
  base::Duration vacuum_delay() const;
  void checkpoint();
  std::uint64_t wal_bytes() const;
  bool must_checkpoint_first() const;
  bool has_something_new() const;
  base::Status check_is_current(base::LogIndex read) const;
  // The job has ended; true when the store is to go on.
  bool job_ended(bool has_succeeded);
  bool begin_closing_job(bool may_checkpoint);
  void fail(const base::Error& error);
  void wait_for_room(const base::Error& error);
  void retry_after(base::Duration delay);
  void forget_batch();
  void free_some();
  void finish_close();
  void disarm_timers();
  void arm(io::Timer& timer, base::Duration delay) { world_.clock.arm(timer, world_.clock.now() + delay); }
  void on_batch_timer();
  void on_checkpoint_timer();
  void on_retry_timer();
  void on_scrub_timer();
  bool may_scrub() const;
  void scrub();
  void on_scrubbed() override;
  bool opens_later() const;
  void on_source_gone() override;
  void on_cold_rows_over() override { end_waiting_for_rows(); }
  bool end_waiting_for_rows();
  void ask_for_end_of_turn();
  base::Result<std::optional<RowView>> paid(Call& call, base::Result<std::optional<RowView>> row);
  void measure(const std::optional<Space>& space);
  void count_shrunk_pages();
  void go_on_shrinking();
  bool is_batch_full() const;
  std::uint64_t batch_rows_max() const;

  const io::World world_;
  const BackendOptions options_;
  Stage stage_ = Stage::unopened;
  BackendListener* listener_ = nullptr;
  io::Completion* opened_ = nullptr;  // while opening
  io::Completion* closed_ = nullptr;  // from close() on

  OpenJob open_job_{*this};
  BatchJob batch_job_{*this};
  base::Instant batch_began_;
  base::Instant checkpoint_began_;
  std::uint64_t written_bytes_ = 0;  // of new rows since then, in the database
  std::uint64_t bulk_bytes_ = 0;     // and in volumes, by batches and cleaning
  bool awaits_reuse_ = false;        // the last checkpoint left the free pages for new rows
  CleanJob clean_job_{*this};
  std::uint64_t clean_bytes_ = 0;     // of the last batch: cleaning moves as much, and so keeps pace with the writes
  std::uint64_t thorough_below_ = 0;  // shrink() asked for the garbage in the volumes below this number; 0: it is gone
  bool uses_volumes_ = false;
  bool uses_packs_ = false;
  bool withholds_batches_ = false;
  CheckpointJob checkpoint_job_{*this};
  ScrubJob scrub_job_{*this};
  std::unique_ptr<Store> store_;  // outlives its connections
  std::unique_ptr<Writer> writer_;  // the running job's; the loop only hands it on
  std::unique_ptr<Reader> reader_;
  RecentRows recent_{options_.recent_rows, recent_bytes_max(options_)};
  RecentPacks packs_;
  GrowingLimit packs_limit_{options_};
  Sources sources_{options_, *this};
  ColdRows cold_rows_{world_.workers, options_.cold_row_threads, *this};

  std::unique_ptr<Tail> tail_;
  std::vector<std::unique_ptr<Batch>> retired_;  // written; views into them live until the turn ends
  std::vector<std::unique_ptr<Batch>> freeing_;  // likewise, larger than a turn can free, and nobody looks at them any more
  base::StoreMark durable_;
  base::LogIndex stored_;  // the last entry in the store's files
  base::LogIndex wanted_durable_;  // the last entry that was applied at a call of want_durable()
  Sizes sizes_;            // as of the last job
  SpaceGuard room_{options_};    // likewise
  bool refuses_data_ = false;       // for want of room; the operator was told
  bool must_begin_wal_anew_ = false;  // a batch found no room behind the last one: there may be some in front

  base::IntrusiveList<ShrinkWait> shrinking_;
  std::optional<std::uint64_t> shrink_pages_;  // still to give back for them; nothing: what is free will be known at the next checkpoint
  bool is_vacuuming_ = false;                  // the last checkpoint was to give some back

  std::uint64_t batch_delays_left_ = 0;  // after the current one
  std::uint64_t hurried_batch_ = 0;      // the newest one at the last call of hurry()
  std::uint64_t dropped_count_ = 0;      // of the open batch, when its current delay began
  bool flush_is_due_ = false;       // the open batch should be written although it is small
  bool checkpoint_is_due_ = false;  // as soon as nothing is sealed
  bool last_checkpoint_was_incomplete_ = false;
  bool is_file_short_of_room_ = false;  // the last checkpoint found none for the pages that the database file would gain
  bool waits_for_sources_ = false;  // the next checkpoint would cover no more than the last one,
  bool sync_is_due_ = false;        // but make more of it durable
  bool waits_for_rows_ = false;     // close() does, for jobs that read them
  bool asked_for_end_of_turn_ = false;
  bool told_no_space_ = false;  // the operator was told, once per shortage

  bool scrub_is_due_ = false;
  bool is_file_whole_ = false;       // the database file: a checkpoint was complete, and none has failed since
  bool is_wal_copied_ = false;       // the last checkpoint was complete, and nothing was written since
  bool has_suspect_ = false;         // a page does not match its checksum, and may have a newer copy in `-wal`
  int scrub_failures_ = 0;           // in a row

  io::Timer batch_timer_{[this] { on_batch_timer(); }};
  io::Timer checkpoint_timer_{[this] { on_checkpoint_timer(); }};
  io::Timer clean_timer_{[this] { pump(); }};  // no cleaning while it is armed
  io::Timer retry_timer_{[this] { on_retry_timer(); }};
  io::Timer scrub_timer_{[this] { on_scrub_timer(); }};
  io::EndOfTurn close_hook_{[this] { finish_close(); }};  // of a close() with nothing to wait for
  io::EndOfTurn forget_hook_{[this] { forget_batch(); }};
  io::EndOfTurn free_hook_{[this] { free_some(); }};
  io::EndOfTurn end_hook_{[this] { on_end_of_turn(); }};
  std::unique_ptr<io::WorkQueue> row_queue_;        // from the first RowSnapshot on, and of all of them
  const std::unique_ptr<io::WorkQueue> own_queue_;  // first to go: its jobs use all of the above
  io::WorkQueue& queue_;
};

// Opening and closing.

void Backend::Impl::open(const base::StoreMark& mark, base::LogIndex first_kept, RowVisitor& visitor,
                         BackendListener& listener, io::Completion& done) {
  ASSERT(stage_ == Stage::unopened);
  stage_ = Stage::opening;
  listener_ = &listener;
  opened_ = &done;
  durable_ = mark;
  open_job_.prepare({world_.disk, world_.random, options_, mark, first_kept, visitor});
  queue_.submit(open_job_);
}

void Backend::Impl::on_opened() {
  ASSERT(stage_ == Stage::opening);
  if (opens_later()) return wait_for_room(open_job_.status().error());
  io::Completion& done = *std::exchange(opened_, nullptr);
  const base::Status status = open_job_.status();
  world_.observer.reached(open_job_.marks());
  if (status) {
    store_ = open_job_.take_store();
    writer_ = open_job_.take_writer();
    reader_ = open_job_.take_reader();
    const Meta& meta = writer_->meta();
    tail_ = std::make_unique<Tail>(meta.applied, meta.state, options_.neighbour_rows);
    stored_ = meta.applied.index;
    sizes_ = writer_->sizes();
    measure(open_job_.space());
    must_begin_wal_anew_ = is_tight();  // the entries that are applied again may not fit behind the old frames
    stage_ = Stage::idle;
    if (stored_ > durable_.applied || sizes_.volumes.bytes > 0) arm(checkpoint_timer_, options_.checkpoint_delay);
    if (options_.scrub_bytes > 0) arm(scrub_timer_, options_.scrub_delay);
  } else {
    stage_ = Stage::failed;
    // This closes the volumes. Self-repair deletes them next, and needs their space.
    open_job_.take_store().reset();
  }
  done.complete(status);
  if (closed_ != nullptr) finish_close();
}

// A store without a checkpoint waits too: its member may have served, and must be able to start on a full disk.
bool Backend::Impl::opens_later() const {
  const base::Status& status = open_job_.status();
  return !status && status.error().code == base::Code::no_space && closed_ == nullptr;
}

void Backend::Impl::on_retry_timer() {
  if (stage_ == Stage::opening) return queue_.submit(open_job_);
  pump();
}

void Backend::Impl::close(io::Completion& done) {
  ASSERT(closed_ == nullptr);
  closed_ = &done;
  sources_.end_work();
  cold_rows_.end();
  const bool opens_later = stage_ == Stage::opening && retry_timer_.is_armed();
  disarm_timers();
  const bool job_is_running = (stage_ == Stage::opening && !opens_later) || stage_ == Stage::writing || stage_ == Stage::checkpointing ||
                              stage_ == Stage::cleaning || stage_ == Stage::scrubbing;
  if (!job_is_running && !begin_closing_job(true)) world_.loop.on_next_turn(close_hook_);
}

// Tools read the files of a stopped member, so those must have all that it has applied. Returns false if nothing is left to write.
bool Backend::Impl::begin_closing_job(bool may_checkpoint) {
  ASSERT(closed_ != nullptr);
  if (stage_ != Stage::idle || withholds_batches_) return false;
  if (!tail_->entry_is_open() && !tail_->open_is_empty()) tail_->seal();
  if (!tail_->has_sealed()) return false;
  hurry();
  if (may_checkpoint && (must_checkpoint_first() || std::exchange(must_begin_wal_anew_, false))) checkpoint();
  else write_batch();
  return true;
}

void Backend::Impl::finish_close() {
  disarm_timers();
  stage_ = Stage::closed;
  if (opened_ != nullptr) std::exchange(opened_, nullptr)->complete(base::fail(open_job_.status().error()));
  waits_for_rows_ = sources_.is_working() || cold_rows_.is_working();
  if (waits_for_rows_) return world_.observer.reached(base::Mark::store_close_waits_for_reads);
  closed_->complete({});
}

void Backend::Impl::disarm_timers() {
  batch_timer_.disarm();
  checkpoint_timer_.disarm();
  clean_timer_.disarm();
  retry_timer_.disarm();
  scrub_timer_.disarm();
}

// Writing.

// After each entry and each discard.
void Backend::Impl::on_change() {
  if (tail_->entry_is_open() || tail_->open_is_empty()) return;
  if (is_batch_full()) {
    tail_->seal();
    batch_timer_.disarm();
    pump();
  } else if (flush_is_due_) {
    pump();  // asked for while the entry was open
  } else if (!batch_timer_.is_armed() && closed_ == nullptr) {
    batch_delays_left_ = options_.batch_delays_max - 1;
    dropped_count_ = 0;
    arm(batch_timer_, options_.batch_delay);
  }
}

// Neighbours may still lie on several pages if they are large. So they count as one only while the disk has space for that.
bool Backend::Impl::is_batch_full() const {
  constexpr std::uint64_t kWalsOfSpace = 8;
  const Batch& open = tail_->open();
  const bool has_space = room_.free_bytes() / kWalsOfSpace >= options_.wal_bytes_max;
  const std::uint64_t rows = open.changes.size() - (has_space ? open.neighbour_count : 0) + open.appended.count() / options_.neighbour_rows;
  return open.written_bytes() >= options_.batch_bytes || open.memory_bytes() >= kBatchMemoryPerWrittenByte * options_.batch_bytes ||
         rows >= batch_rows_max();
}

// Each row that goes may leave a page to write, and a batch needs room for all of its pages at once.
std::uint64_t Backend::Impl::batch_rows_max() const {
  constexpr std::uint64_t kTightPart = 16;
  return is_tight() ? std::max<std::uint64_t>(options_.batch_rows / kTightPart, 1) : options_.batch_rows;
}

// A disk that is nearly full needs the space that the batch may free.
void Backend::Impl::on_batch_timer() {
  const std::uint64_t dropped_count = tail_->open().appended.dropped_count();
  const bool has_spared_rows = std::exchange(dropped_count_, dropped_count) < dropped_count;
  if (has_spared_rows && batch_delays_left_ > 0 && !is_hurried() && !needs_space()) {
    --batch_delays_left_;
    return arm(batch_timer_, options_.batch_delay);
  }
  flush_is_due_ = true;
  pump();
}

void Backend::Impl::on_checkpoint_timer() {
  checkpoint_is_due_ = true;
  sync_is_due_ = true;
  pump();
}

bool Backend::Impl::has_something_new() const {
  return stored_ > durable_.applied || tail_->has_sealed() || !tail_->open_is_empty();
}

void Backend::Impl::want_durable() {
  if (!has_something_new()) return;
  wanted_durable_ = tail_->applied().index;
  flush_is_due_ = true;
  checkpoint_is_due_ = true;
  sync_is_due_ = true;
  pump();
}

void Backend::Impl::shrink(ShrinkWait& wait) {
  shrinking_.push_back(wait);
  shrink_pages_.reset();
  flush_is_due_ = true;
  checkpoint_is_due_ = true;
  pump();
}

// At the end of a checkpoint, before sizes_ follows it.
void Backend::Impl::count_shrunk_pages() {
  if (!shrink_pages_) return;
  const Sizes& after = writer_->sizes();
  const std::uint64_t returned = sizes_.free_pages - std::min(sizes_.free_pages, after.free_pages);
  *shrink_pages_ = std::min(*shrink_pages_ - std::min(*shrink_pages_, returned), after.free_pages);
  // Even an empty `-wal` had no room for one page, so another attempt would fail too.
  if (is_vacuuming_ && returned == 0 && is_wal_copied_) shrink_pages_ = 0;
}

// Behind a checkpoint that covers everything. While a snapshot is read the file cannot become smaller.
void Backend::Impl::go_on_shrinking() {
  if (shrinking_.is_empty()) return;
  if (shrink_pages_ != 0 && sources_.is_empty()) {
    checkpoint_is_due_ = true;
    return pump();
  }
  if (thorough_below_ > 0 && sources_.is_empty()) return;  // cleaning asks for the next checkpoint
  base::IntrusiveList<ShrinkWait> waiting;
  waiting.take_all(shrinking_);
  while (!waiting.is_empty()) waiting.pop_front().on_shrunk();
}

std::uint64_t Backend::Impl::wal_bytes() const { return sizes_.wal_frames * kWalFrameBytes; }

bool Backend::Impl::must_checkpoint_first() const {
  if (!sources_.is_empty()) return false;  // it would not help: their budgets are the bound
  const std::uint64_t wal_bytes = this->wal_bytes();
  if (wal_bytes + bulk_bytes_ < (is_tight() ? room_.tight_wal_bytes() : options_.wal_bytes_max / 2)) return false;
  // Nor would it while the database file cannot grow: a batch may be what makes room.
  if (is_file_short_of_room_) return false;
  // A long read transaction may keep checkpoints from finishing; up to the bound batches go on between them.
  return !last_checkpoint_was_incomplete_ || wal_bytes >= options_.wal_bytes_max;
}

void Backend::Impl::pump() {
  if (stage_ != Stage::idle || closed_ != nullptr || retry_timer_.is_armed()) return;
  if (flush_is_due_ && !tail_->entry_is_open()) {
    flush_is_due_ = false;
    batch_timer_.disarm();
    if (!tail_->open_is_empty()) tail_->seal();
  }
  if (sources_.cut_off(wal_bytes())) world_.observer.reached(base::Mark::store_snapshot_cut_off);
  if (refuses_data_ && sizes_.volumes.has_empty) sources_.cut_off_all();  // they keep those volumes, however little `-wal` grows
  if (sources_.is_empty()) waits_for_sources_ = false;
  if (may_scrub()) return scrub();
  if (begin_cleaning()) return;
  if (tail_->has_sealed() && !withholds_batches_) {
    // Under load another batch is always waiting, and the log would fill up. On a full disk, a batch may be what frees space.
    const bool frees_log = is_log_waiting() && stored_ > durable_.applied && !told_no_space_;
    if (frees_log || must_checkpoint_first() || std::exchange(must_begin_wal_anew_, false)) checkpoint();
    else write_batch();
  } else if (checkpoint_is_due_ && (!waits_for_sources_ || (sync_is_due_ && stored_ > durable_.applied))) {
    checkpoint();
  }
}

// A job at full speed would take a processor for tens of milliseconds, and on all members at once, because their batches fill together.
// The more batches wait, the less it rests.
Pace Backend::Impl::job_pace() const {
  constexpr std::array<std::int64_t, 4> kRestByWaitingBatches = {6, 6, 3, 1};
  const std::size_t waiting = tail_->sealed_count();
  const bool is_behind = waiting >= kRestByWaitingBatches.size() || wal_bytes() > options_.wal_bytes_max;
  if (is_behind || is_hurried() || needs_space()) return {};
  // A log that waits has three eighths of its limit left.
  const std::int64_t delays_of_rest = is_log_waiting() ? 1 : 4;
  return {options_.job_slice, kRestByWaitingBatches[waiting], delays_of_rest * options_.batch_delay};
}

// Operators take these times for those of the disk.
void Backend::Impl::time_job(io::Timed what, base::Duration elapsed, base::Duration rested) {
  world_.observer.measures().add(what, std::max(elapsed - rested, base::Duration()));
}

void Backend::Impl::write_batch() {
  stage_ = Stage::writing;
  is_wal_copied_ = false;
  last_checkpoint_was_incomplete_ = false;
  if (uses_volumes_) writer_->use_volumes();
  if (uses_packs_) writer_->use_packs();
  batch_job_.prepare(*store_, *writer_, tail_->oldest(), is_tight() ? room_.tight_wal_bytes() : options_.wal_bytes_max, job_pace());
  batch_began_ = world_.clock.now();
  queue_.submit(batch_job_);
}

void Backend::Impl::on_batch_written() {
  ASSERT(stage_ == Stage::writing);
  time_job(io::Timed::store_commit, world_.clock.now() - batch_began_, batch_job_.rested());
  measure(batch_job_.space());
  // The rows leave the tail now, so the reader must not go on in a transaction begun before they came.
  if (batch_job_.status()) reader_->end_transaction();
  forget_batch();
}

// A batch is as large as its largest entry, so this may take several turns.
void Backend::Impl::forget_batch() {
  constexpr std::uint64_t kKeysPerChange = 4;  // what forgetting one costs
  const base::Status status = batch_job_.status();
  if (status) {
    const std::uint64_t changes_max = io::Slice(budget()).left(io::Work::key_seen) / kKeysPerChange;
    budget().pay(io::Work::key_seen, std::min<std::uint64_t>(changes_max, tail_->oldest().changes.size()) * kKeysPerChange);
    if (!tail_->forget_some(changes_max)) return world_.loop.on_next_turn(forget_hook_);
    retired_.push_back(tail_->take_oldest());
    ask_for_end_of_turn();
    stored_ = retired_.back()->applied.index;
    // A checkpoint may have ended since want_durable(), without the entries that were still in memory.
    if (is_log_waiting()) {
      checkpoint_is_due_ = true;
      sync_is_due_ = true;
    }
    clean_bytes_ = writer_->last_bulk_bytes();
    bulk_bytes_ += clean_bytes_;
    written_bytes_ += retired_.back()->value_bytes() - clean_bytes_;
    clean_timer_.disarm();
    sizes_ = writer_->sizes();
    told_no_space_ = false;
    if (!checkpoint_timer_.is_armed() && closed_ == nullptr) arm(checkpoint_timer_, options_.checkpoint_delay);
  }
  must_begin_wal_anew_ = !status && sources_.is_empty();
  if (!job_ended(status.has_value())) return;
  if (!status) return fail(status.error());
  pump();
  listener_->on_room();
}

bool Backend::Impl::begin_cleaning() {
  // A snapshot keeps the old volume. On a nearly full disk there is space for the copy of one volume only.
  if (clean_timer_.is_armed() || !sources_.is_empty() || must_checkpoint_first() || (needs_space() && sizes_.volumes.has_empty)) return false;
  const Volumes& volumes = writer_->volumes();
  const std::optional<std::uint64_t> volume = volumes.next_to_clean(refuses_data_ ? volumes.next_number() : thorough_below_);
  if (!volume) return false;
  stage_ = Stage::cleaning;
  is_wal_copied_ = false;
  const std::uint64_t bytes_min = options_.volume_bytes / (needs_space() ? 4 : kCleaningsPerVolume) + 1;
  clean_job_.prepare(*store_, *writer_, *volume, std::max(std::exchange(clean_bytes_, 0), bytes_min));
  queue_.submit(clean_job_);
  return true;
}

void Backend::Impl::on_cleaned() {
  ASSERT(stage_ == Stage::cleaning);
  sizes_ = writer_->sizes();
  measure(clean_job_.space());
  const base::Status& status = clean_job_.status();
  if (!job_ended(status.has_value())) return;
  if (!status && status.error().code != base::Code::no_space) return fail(status.error());
  if (status) {
    world_.observer.reached(base::Mark::store_volume_cleaned);
    bulk_bytes_ += writer_->last_bulk_bytes();
    if (!needs_space() || tail_->has_sealed()) arm(clean_timer_, options_.batch_delay / kCleaningsPerBatchDelay);
  } else {
    world_.observer.reached(base::Mark::store_cleaning_without_space);
    thorough_below_ = 0;
    arm(clean_timer_, options_.room_delay);
  }
  if (!status || must_checkpoint_first() || (needs_space() && sizes_.volumes.has_empty)) checkpoint_is_due_ = true;
  if (!checkpoint_timer_.is_armed()) arm(checkpoint_timer_, options_.checkpoint_delay);
  pump();
}

// Returning a free page to the disk writes another one twice. That is wasted if new rows will soon fill it, as between periodic compactions.
bool Backend::Impl::will_reuse_free_pages() const {
  constexpr std::int64_t kDelaysAhead = 600;
  if (room_.free_bytes() / 4 < sizes_.free_pages * kPageBytes) return false;  // the WAL may need that space
  const base::Duration elapsed = std::max(world_.clock.now() - checkpoint_began_, base::Duration(1));
  const auto periods = static_cast<std::uint64_t>(options_.vacuum_delay * kDelaysAhead / elapsed);
  return written_bytes_ / kPageBytes * periods >= sizes_.free_pages;
}

base::Duration Backend::Impl::vacuum_delay() const {
  if (refuses_data_) return options_.retry_delay;
  return awaits_reuse_ ? options_.checkpoint_delay : options_.vacuum_delay;
}

void Backend::Impl::checkpoint() {
  stage_ = Stage::checkpointing;
  const bool is_wanted = !shrinking_.is_empty();
  if (is_wanted && !shrink_pages_) {
    shrink_pages_ = sizes_.free_pages;
    thorough_below_ = writer_->volumes().next_number();
  }
  // Not again before the last one is covered, or `-wal` would grow with each attempt. But a file that finds no room to grow may need none without
  // its free pages.
  const bool may_vacuum = is_file_short_of_room_ || (!last_checkpoint_was_incomplete_ && !must_checkpoint_first());
  const bool is_urgent = is_wanted || is_file_short_of_room_;
  awaits_reuse_ = !is_urgent && !refuses_data_ && !is_tight() && will_reuse_free_pages();
  const bool has_many_free = sizes_.free_pages > (is_urgent ? 0 : options_.vacuum_pages) && may_vacuum && !awaits_reuse_ && sources_.is_empty();
  is_vacuuming_ = has_many_free;
  checkpoint_began_ = world_.clock.now();
  written_bytes_ = 0;
  bulk_bytes_ = 0;
  const std::uint64_t step = is_urgent ? options_.vacuum_pages : options_.vacuum_pages / (sizes_.free_pages / kFreePagesPerVacuumStep + 1);
  const std::uint64_t wal_bytes_max = refuses_data_ ? room_.tight_wal_bytes() : UINT64_MAX;
  checkpoint_job_.prepare(*store_, *writer_, has_many_free ? step : 0, wal_bytes_max, job_pace());
  queue_.submit(checkpoint_job_);
}

void Backend::Impl::on_checkpointed() {
  ASSERT(stage_ == Stage::checkpointing);
  const base::Result<bool> covered = checkpoint_job_.covered();
  time_job(io::Timed::store_checkpoint, world_.clock.now() - checkpoint_began_, checkpoint_job_.rested());
  count_shrunk_pages();
  sizes_ = writer_->sizes();
  measure(checkpoint_job_.space());
  const bool mark_moves = covered && stored_ > durable_.applied;
  if (mark_moves) durable_.applied = stored_;
  if (!job_ended(covered.has_value())) return;
  if (!covered) return fail(covered.error());
  is_wal_copied_ = *covered;
  is_file_whole_ = *covered || (is_file_whole_ && !checkpoint_job_.shortage());
  sync_is_due_ = false;
  last_checkpoint_was_incomplete_ = !*covered;
  is_file_short_of_room_ = checkpoint_job_.shortage().has_value();
  if (*covered) {
    checkpoint_is_due_ = false;
    if (!tail_->has_sealed()) told_no_space_ = false;
    checkpoint_timer_.disarm();
    if (sizes_.free_pages > options_.vacuum_pages) arm(checkpoint_timer_, vacuum_delay());
    else if (refuses_data_) arm(checkpoint_timer_, options_.room_delay);
  } else {
    checkpoint_is_due_ = true;
    waits_for_sources_ = !sources_.is_empty();
    if (waits_for_sources_) world_.observer.reached(base::Mark::store_checkpoint_waits);
    if (checkpoint_job_.shortage()) wait_for_room(*checkpoint_job_.shortage());
    else if (!waits_for_sources_) retry_after(kIncompleteDelay);
  }
  if (!writer_->volumes().has_garbage_below(thorough_below_)) thorough_below_ = 0;
  pump();
  if (mark_moves) listener_->on_durable(durable_);
  if (*covered) go_on_shrinking();
}

bool Backend::Impl::job_ended(bool has_succeeded) {
  const bool was_checkpoint = std::exchange(stage_, Stage::idle) == Stage::checkpointing;
  if (closed_ == nullptr) return true;
  // A close waits for no disk space and no reader, so it repeats neither a failed job nor an incomplete checkpoint.
  if (!has_succeeded || !begin_closing_job(!was_checkpoint)) finish_close();
  return false;
}

// Out of space is worth another try: nothing was lost, and an operator can make room. All else is final.
void Backend::Impl::fail(const base::Error& error) {
  if (error.code == base::Code::no_space) return wait_for_room(error);
  stage_ = Stage::failed;
  disarm_timers();
  listener_->on_failed(error);
}

void Backend::Impl::wait_for_room(const base::Error& error) {
  world_.observer.reached(base::Mark::store_without_space);
  if (!std::exchange(told_no_space_, true)) {
    world_.observer.log(io::Level::warn, "no space left for the store; retrying", {{"error", error.detail}});
  }
  sources_.cut_off_all();  // without them `-wal` begins anew, where space was before
  retry_after(options_.retry_delay);
}

void Backend::Impl::retry_after(base::Duration delay) { arm(retry_timer_, delay); }

// Looking for what has rotted.

void Backend::Impl::on_scrub_timer() {
  scrub_is_due_ = true;
  pump();
}

bool Backend::Impl::may_scrub() const { return scrub_is_due_ && (has_suspect_ ? is_wal_copied_ : is_file_whole_); }

void Backend::Impl::scrub() {
  stage_ = Stage::scrubbing;
  scrub_is_due_ = false;
  scrub_job_.prepare(*store_, *writer_, has_suspect_ ? 1 : std::max<std::uint64_t>(options_.scrub_bytes / kPageBytes, 1));
  queue_.submit(scrub_job_);
}

void Backend::Impl::on_scrubbed() {
  ASSERT(stage_ == Stage::scrubbing);
  const base::Status& status = scrub_job_.status();
  if (!job_ended(status.has_value())) return;
  const bool is_damage = !status && status.error().code == base::Code::damaged;
  if (is_damage && is_wal_copied_) return fail(status.error());
  if (is_damage) {
    // The next complete checkpoint tells. It comes by itself, unless there is nothing to make durable.
    checkpoint_is_due_ = true;
    scrub_is_due_ = true;
  } else if (!status && ++scrub_failures_ >= kScrubFailuresMax) {
    return fail(status.error());
  }
  if (status) scrub_failures_ = 0;
  has_suspect_ = is_damage;
  if (!is_damage) arm(scrub_timer_, status && scrub_job_.is_at_end() ? options_.scrub_rest : options_.scrub_delay);
  pump();
}

// Room.

bool Backend::Impl::has_room_for(std::uint64_t row_bytes) {
  if (room_.has_room_for(tail_->bytes() + row_bytes, sizes_)) return true;
  if (!std::exchange(refuses_data_, true)) {
    world_.observer.log(io::Level::error, "the disk is nearly full; rejecting new data and reserving the remaining space for deletes and compaction",
                        {{"what-helps", "delete data and compact its history if it has one, or enlarge the disk"}});
  }
  // The next look at the disk comes with a checkpoint.
  if (!checkpoint_timer_.is_armed() && closed_ == nullptr && stage_ != Stage::failed) arm(checkpoint_timer_, options_.room_delay);
  return false;
}

void Backend::Impl::measure(const std::optional<Space>& space) {
  if (!space) return;
  room_.measure(*space);
  // A little more than for one row, or the operator would hear of it again and again.
  if (!refuses_data_ || !room_.has_room_for(tail_->bytes() + options_.free_bytes_min / 4, sizes_)) return;
  refuses_data_ = false;
  world_.observer.log(io::Level::info, "disk space is available again; accepting new data");
}

// Reading.

void Backend::Impl::ask_for_end_of_turn() {
  if (!std::exchange(asked_for_end_of_turn_, true)) world_.loop.at_end_of_turn(end_hook_);
}

void Backend::Impl::on_end_of_turn() {
  asked_for_end_of_turn_ = false;
  for (std::unique_ptr<Batch>& batch : retired_) {
    if (batch->changes.size() <= options_.freed_changes) continue;
    world_.observer.reached(base::Mark::store_batch_freed_in_parts);
    freeing_.push_back(std::move(batch));
  }
  retired_.clear();
  if (!freeing_.empty()) world_.loop.on_next_turn(free_hook_);
  const Call call(*store_);
  reader_->end_turn();
  recent_.end_turn();
}

void Backend::Impl::free_some() {
  if (freeing_.empty()) return;
  std::deque<Change>& changes = freeing_.back()->changes;
  budget().pay(io::Work::key_seen, std::min<std::uint64_t>(changes.size(), options_.freed_changes));
  for (std::size_t i = 0; i < options_.freed_changes && !changes.empty(); ++i) changes.pop_back();
  if (changes.empty()) freeing_.pop_back();
  if (!freeing_.empty()) world_.loop.on_next_turn(free_hook_);
}

base::Result<std::optional<RowView>> Backend::Impl::read(Bucket bucket, std::uint64_t id, RowWait* wait) {
  if (const Change* change = tail().find(bucket, id); change != nullptr) {
    return change->kind == ChangeKind::put ? std::optional(change->row.view()) : std::nullopt;
  }
  if (const std::optional<std::string_view> value = bucket == Bucket::key ? tail().find_appended(id) : std::nullopt) {
    return std::optional(RowView{bucket, id, 0, 0, *value});
  }
  ask_for_end_of_turn();
  const bool may_be_recent = bucket == Bucket::key;
  if (const std::optional<RowView> recent = may_be_recent ? recent_.find(id) : std::nullopt) {
    budget().pay(io::Work::row_copied);
    return recent;
  }
  Call call(*store_);
  if (wait != nullptr) call.refuse_to_wait();
  base::Result<std::optional<RowView>> row = paid(call, reader_->read(bucket, id));
  if (wait != nullptr && !row && row.error().code == base::Code::unavailable) {
    world_.observer.reached(base::Mark::store_row_was_cold);
    budget().pay(io::Work::row_read, kRowsOfRefusal);
    cold_rows_.bring(*store_, id, *wait);
  }
  if (may_be_recent && row && *row && (*row)->value.size() <= options_.recent_value_bytes) recent_.keep(**row);
  return row;
}

base::Result<std::optional<std::string_view>> Backend::Impl::read_appended(std::uint64_t id, ReadKind kind) {
  if (const std::optional<std::string_view> value = tail().find_appended(id)) return value;
  if (const std::optional<std::string_view> value = packs_.find(id)) {
    budget().pay(io::Work::row_copied);
    return value;
  }
  ask_for_end_of_turn();
  Call call(*store_);
  const base::Result<std::optional<RowView>> row = paid(call, reader_->read(Bucket::key, id, &packs_));
  packs_.evict_down_to(packs_limit_.after(kind, packs_.memory_bytes()));
  if (!row) return base::fail(row.error());
  return *row ? std::optional((*row)->value) : std::nullopt;
}

// For a row that came out of the files, and for one that was looked for in vain.
base::Result<std::optional<RowView>> Backend::Impl::paid(Call& call, base::Result<std::optional<RowView>> row) {
  budget().pay(io::Work::row_read);
  budget().pay(io::Work::page_fetched, call.take_fetched());
  if (row && *row) budget().pay(io::Work::kilobyte, (*row)->value.size() / 1024);
  return row;
}

// Merges two ordered sources; of a row that is in both, the tail's is the newer.
base::Result<Step> Backend::Impl::step_to(Bucket bucket, std::uint64_t from, base::Duration work_max) {
  ask_for_end_of_turn();
  const base::Duration end = work_max == base::Duration::max() ? work_max : budget().spent() + work_max;
  Call call(*store_);
  std::optional<RowView> stored;
  bool stored_is_current = false;  // it is the first one at or above `from`
  for (;;) {
    if (!stored_is_current) {
      base::Result<std::optional<RowView>> found = paid(call, reader_->read_at_or_after(bucket, from));
      if (!found) return base::fail(std::move(found.error()));
      stored = *found;
      if (!stored && bucket == Bucket::key) stored = tail().find_appended_at_or_after(from);  // they follow all rows in the files
      stored_is_current = true;
    }
    const Change* change = tail().find_at_or_after(bucket, from);
    if (change == nullptr || (stored && stored->id < change->row.id)) return Step{stored};
    if (change->kind == ChangeKind::put) return Step{change->row.view()};
    if (stored && stored->id == change->row.id) stored_is_current = false;
    from = change->row.id + 1;
    if (budget().spent() >= end) return Step{{}, from};
  }
}

// Snapshots.

// A page that has missed a write has a valid checksum, so a new reader may find an earlier state.
base::Status Backend::Impl::check_is_current(base::LogIndex read) const {
  if (read >= stored_) return {};
  return base::fail(base::Code::damaged, store_->directory() + ": the store reads as of log index " + base::to_text(read) +
                                             ", but was written up to " + base::to_text(stored_));
}

base::Result<std::unique_ptr<Snapshot>> Backend::Impl::take_snapshot() {
  ASSERT(store_ != nullptr);
  ASSERT(closed_ == nullptr);
  auto snapshot = sources_.take(*store_, uses_volumes_, sizes_.bytes_in_use(), wal_bytes());
  if (!snapshot) return snapshot;
  if (const base::Status checked = check_is_current((*snapshot)->applied()); !checked) return base::fail(checked.error());
  return snapshot;
}

base::Result<std::unique_ptr<RowSnapshot>> Backend::Impl::take_rows(unsigned times) {
  ASSERT(store_ != nullptr);
  if (closed_ != nullptr) return base::fail(base::Code::unavailable, "the store is closing");
  if (row_queue_ == nullptr) row_queue_ = world_.workers.open_queue("store rows");
  auto rows = sources_.take_rows(*store_, *row_queue_, times, sizes_.bytes_in_use(), wal_bytes());
  if (!rows) return rows;
  if (const base::Status checked = check_is_current((*rows)->applied().index); !checked) return base::fail(checked.error());
  return rows;
}

// True: close() goes on.
bool Backend::Impl::end_waiting_for_rows() {
  if (!waits_for_rows_ || sources_.is_working() || cold_rows_.is_working()) return false;
  waits_for_rows_ = false;
  world_.loop.on_next_turn(close_hook_);
  return true;
}

// Another one may still be open, and the older of the two was this.
void Backend::Impl::on_source_gone() {
  if (end_waiting_for_rows()) return;
  waits_for_sources_ = false;
  pump();
}

// The interface.

Backend::Backend(const io::World& world, BackendOptions options)
    : impl_(std::make_unique<Impl>(world, std::move(options), nullptr)) {}
Backend::Backend(const io::World& world, BackendOptions options, io::WorkQueue& queue)
    : impl_(std::make_unique<Impl>(world, std::move(options), &queue)) {}

Backend::~Backend() = default;

void Backend::open(const base::StoreMark& mark, base::LogIndex first_kept, RowVisitor& visitor,
                   BackendListener& listener, io::Completion& done) {
  impl_->open(mark, first_kept, visitor, listener, done);
}

void Backend::close(io::Completion& done) { impl_->close(done); }

std::shared_ptr<void> Backend::retire() { return impl_->retire(); }

void Backend::use_volumes() { impl_->use_volumes(); }
void Backend::use_packs() { impl_->use_packs(); }
void Backend::withhold_batches(bool withholds) { impl_->withhold_batches(withholds); }

base::LogIndex Backend::applied() const { return impl_->tail().applied().index; }
base::Term Backend::applied_term() const { return impl_->tail().applied().term; }
base::Hash128 Backend::state() const { return impl_->tail().state(); }

void Backend::put(Row row, const base::Hash128* replaced) {
  impl_->on_other_row(row.bucket, row.id);
  impl_->tail().put(std::move(row), replaced);
}

void Backend::erase(Bucket bucket, std::uint64_t id, const base::Hash128& replaced) {
  impl_->on_other_row(bucket, id);
  impl_->tail().erase(bucket, id, replaced);
}

void Backend::append(std::uint64_t id, std::string_view value) { impl_->tail().append(id, value); }
void Backend::append_owned(std::uint64_t id, std::string value) { impl_->tail().append_owned(id, std::move(value)); }
bool Backend::is_in_open_batch(std::uint64_t id) const { return impl_->tail().open().appended.covers(id); }

Changes Backend::finish_entry(base::EntryId id) {
  const Changes changes = impl_->tail().finish_entry(id);
  impl_->on_change();
  return changes;
}

void Backend::discard(Bucket bucket, std::uint64_t id) {
  impl_->on_other_row(bucket, id);
  impl_->tail().discard(bucket, id);
  impl_->on_change();
}

io::Budget& Backend::budget() const { return impl_->budget(); }
io::ReplayHook& Backend::replay_hook() const { return impl_->replay_hook(); }

base::Result<std::optional<std::string_view>> Backend::read(Bucket bucket, std::uint64_t id) {
  const base::Result<std::optional<RowView>> row = impl_->read(bucket, id);
  if (!row) return base::fail(row.error());
  return *row ? std::optional((*row)->value) : std::nullopt;
}

// Memory may have lost what it had a moment before. So whoever has waited once for a row reads it in any case, and waits for no second time.
base::Result<std::optional<std::string_view>> Backend::read_at_once(std::uint64_t id, RowWait& wait) {
  const bool may_wait = std::exchange(wait.id_, 0) == id || impl_->is_closing();
  const base::Result<std::optional<RowView>> row = impl_->read(Bucket::key, id, may_wait ? nullptr : &wait);
  if (!row) return base::fail(row.error());
  return *row ? std::optional((*row)->value) : std::nullopt;
}

base::Result<std::optional<std::string_view>> Backend::read_appended(std::uint64_t id, ReadKind kind) { return impl_->read_appended(id, kind); }

base::Result<std::optional<RowView>> Backend::read_at_or_after(Bucket bucket, std::uint64_t from) {
  base::Result<Step> found = impl_->step_to(bucket, from, base::Duration::max());
  if (!found) return base::fail(std::move(found.error()));
  return found->row;
}
base::Result<Step> Backend::step_to(Bucket bucket, std::uint64_t from) {
  constexpr base::Duration kStepMax = std::chrono::microseconds(200);
  return impl_->step_to(bucket, from, kStepMax);
}

bool Backend::has_room_for(std::uint64_t row_bytes) { return impl_->has_room_for(row_bytes); }
bool Backend::is_tight() const { return impl_->is_tight(); }

std::uint64_t Backend::unmaterialised_bytes() const { return impl_->tail().bytes(); }
std::uint64_t Backend::tail_memory_bytes() const { return impl_->tail().memory_bytes(); }
void Backend::hurry() { impl_->hurry(); }
std::uint64_t Backend::newest_batch() const { return impl_->tail().newest_batch(); }
std::uint64_t Backend::stored_batch() const { return impl_->tail().taken_batch(); }
void Backend::want_durable() { impl_->want_durable(); }
void Backend::shrink(ShrinkWait& wait) { impl_->shrink(wait); }
base::StoreMark Backend::durable_mark() const { return impl_->durable_mark(); }

base::Result<std::unique_ptr<Snapshot>> Backend::take_snapshot() { return impl_->take_snapshot(); }
base::Result<std::unique_ptr<RowSnapshot>> Backend::take_rows(unsigned times) { return impl_->take_rows(times); }

std::size_t Backend::open_read_count() const { return impl_->open_read_count(); }
std::uint64_t Backend::size_bytes() const { return impl_->sizes().bytes(); }
std::uint64_t Backend::size_in_use_bytes() const { return impl_->sizes().bytes_in_use(); }

}  // namespace sqlite

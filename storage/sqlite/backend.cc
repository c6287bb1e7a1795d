#include "storage/sqlite/backend.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "io/measure_list.h"
#include "io/slice.h"
#include "io/work_list.h"
#include "storage/sqlite/batcher.h"
#include "storage/sqlite/cached_reader.h"
#include "storage/sqlite/job_policy.h"
#include "storage/sqlite/jobs.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/scrubber.h"
#include "storage/sqlite/sources.h"
#include "storage/sqlite/writer_state.h"

namespace sqlite::inline lockstep_internal {

// Runs the store's jobs one at a time, and brings their results to the parts:
//
//   batcher.h        the tail, and when its batches are sealed
//   writer_state.h   what the files hold, and what is due for them
//   job_policy.h     which job comes next
//   cached_reader.h  the loop's reads
//   scrubber.h       the search for damage
//
//   unopened -> opening -> idle <-> writing, cleaning, checkpointing, scrubbing      any -> failed      any -> (draining) -> closed
//
// Invariants, while the store is open and has not failed:
//   - The files are not ahead of the tail.
//   - The worker is idle only if no batch can be written, or if it waits to repeat a job.
//   - Entries that are stored become durable without a request: a checkpoint runs, is due, or has its timer armed.
class Backend::Impl final : private JobListener {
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

  const io::World& world() const { return world_; }
  Tail& tail() const { return batcher_.tail(); }
  Batcher& batcher() { return batcher_; }
  CachedReader& reader() { return reader_; }
  WriterState& state() { return state_; }
  const WriterFacts& facts() const { return state_.facts(); }
  bool is_closing() const { return closed_ != nullptr; }
  std::size_t open_read_count() { return sources_.count(); }

  // As in Backend.
  void open(const base::StoreMark& mark, base::LogIndex first_kept, RowVisitor& visitor, BackendListener& listener, io::Completion& done);
  void close(io::Completion& done);
  void withhold_batches(bool withholds);
  void want_dense_pages(bool wants);
  void want_durable();
  void shrink(ShrinkWait& wait);
  bool has_room_for(std::uint64_t row_bytes);
  base::Result<std::unique_ptr<Snapshot>> take_snapshot();
  base::Result<std::unique_ptr<RowSnapshot>> take_rows(unsigned times, io::WorkQueue* queue = nullptr);
  void take_present_rows(io::WorkQueue& queue, RowSnapshotWait& wait);
  bool may_take_present_rows() const;
  void check_invariants() const;

 private:
  // `draining`: the last job has ended, and close() waits for workers that read rows.
  enum class Stage : std::uint8_t { unopened, opening, idle, writing, cleaning, checkpointing, scrubbing, failed, draining, closed };

  void on_opened() override;
  bool opens_later() const;
  bool begin_closing_job(bool may_checkpoint);
  void finish_close();
  bool end_draining();
  void disarm_timers();

  JobPolicy policy() const { return {options_, facts(), {tail().bytes(), tail().sealed_count(), batcher_.is_hurried(), !sources_.is_empty()}}; }
  void pump();
  void begin(NextJob job);
  bool end_job(bool has_succeeded);
  void fail(const base::Error& error);
  void wait_for_room(const base::Error& error);
  void on_retry_timer();
  void arm(io::Timer& timer, base::Duration delay) { world_.clock.arm(timer, world_.clock.now() + delay); }
  void arm_checkpoint_timer(base::Duration delay);
  void time_job(io::Timed what, base::Instant began, base::Duration rested);

  void write_batch();
  void on_batch_written() override;
  void forget_batch();
  std::optional<std::uint64_t> volume_to_clean() const;
  bool should_repack() const;
  void clean();
  void on_cleaned() override;
  void on_checkpoint_timer();
  void checkpoint();
  void on_checkpointed() override;
  void go_on_shrinking();
  void on_scrubbed();
  base::Status check_is_current(base::LogIndex read) const;
  void give_present_rows();
  void on_source_gone();

  const io::World world_;
  const BackendOptions options_;
  Stage stage_ = Stage::unopened;
  BackendListener* listener_ = nullptr;
  io::Completion* opened_ = nullptr;  // while opening
  io::Completion* closed_ = nullptr;  // from close() on

  OpenJob open_job_{*this};
  BatchJob batch_job_{*this};
  CleanJob clean_job_{*this};
  CheckpointJob checkpoint_job_{*this};
  std::unique_ptr<Store> store_;    // outlives its connections
  std::unique_ptr<Writer> writer_;  // the running job's; the loop only hands it on

  WriterState state_{options_, world_.observer};
  Batcher batcher_{world_.clock, options_, state_.facts(), [this] { pump(); }};
  Scrubber scrubber_{world_.clock, options_, [this] { pump(); }, [this] { on_scrubbed(); }};
  Sources sources_{options_, [this] { on_source_gone(); }};
  base::IntrusiveList<RowSnapshotWait> snapshot_waits_;  // in the order of their batches
  CachedReader reader_{world_, options_, [this] { end_draining(); }};

  io::Timer checkpoint_timer_{[this] { on_checkpoint_timer(); }};
  io::Timer clean_timer_{[this] { pump(); }};            // no cleaning while it is armed
  io::Timer retry_timer_{[this] { on_retry_timer(); }};  // no job while it is armed
  io::EndOfTurn close_hook_{[this] { finish_close(); }};
  io::EndOfTurn forget_hook_{[this] { forget_batch(); }};
  std::unique_ptr<io::WorkQueue> row_queue_;        // from the first RowSnapshot on, and of all of them
  const std::unique_ptr<io::WorkQueue> own_queue_;  // first to go: its jobs use all of the above
  io::WorkQueue& queue_;
};

void Backend::Impl::check_invariants() const {
  ASSERT((opened_ != nullptr) == (stage_ == Stage::opening));
  ASSERT(stage_ < Stage::draining || is_closing());
  reader_.check_invariants();
  scrubber_.check_invariants();
  if (stage_ < Stage::idle || stage_ == Stage::failed || is_closing()) return;
  state_.check_invariants();
  batcher_.check_invariants();
  ASSERT(facts().stored <= tail().applied().index);
  ASSERT(facts().wanted_durable <= tail().applied().index);
  if (stage_ == Stage::writing) ASSERT(tail().has_sealed());
  if (stage_ == Stage::idle && !retry_timer_.is_armed()) ASSERT(!tail().has_sealed() || facts().withholds_batches);
  if (facts().has_unsynced_entries() && stage_ != Stage::checkpointing) {
    ASSERT(checkpoint_timer_.is_armed() || facts().checkpoint_due != CheckpointDue::no);
  }
}

// --- opening and closing ----------------------------------------------------------------------------

void Backend::Impl::open(const base::StoreMark& mark, base::LogIndex first_kept, RowVisitor& visitor, BackendListener& listener,
                         io::Completion& done) {
  ASSERT(stage_ == Stage::unopened);
  stage_ = Stage::opening;
  listener_ = &listener;
  opened_ = &done;
  state_.begin_opening(mark);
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
    batcher_.open(writer_->meta());
    reader_.open(*store_, open_job_.take_reader(), tail());
    state_.on_opened(writer_->meta().applied.index, writer_->sizes(), open_job_.space());
    stage_ = Stage::idle;
    if (facts().has_unsynced_entries() || facts().sizes.volumes.bytes > 0) arm(checkpoint_timer_, options_.checkpoint_delay);
    scrubber_.start();
  } else {
    stage_ = Stage::failed;
    // This closes the volumes. Self-repair deletes them next, and needs their space.
    open_job_.take_store().reset();
  }
  done.complete(status);
  if (is_closing()) finish_close();
}

// A store without a checkpoint waits too: its member may have served, and must be able to start on a full disk.
bool Backend::Impl::opens_later() const {
  const base::Status& status = open_job_.status();
  return !status && status.error().code == base::Code::no_space && !is_closing();
}

void Backend::Impl::close(io::Completion& done) {
  ASSERT(!is_closing());
  closed_ = &done;
  sources_.end_work();
  give_present_rows();
  reader_.stop_prefetching();
  const bool is_open_job_running = stage_ == Stage::opening && !retry_timer_.is_armed();
  batcher_.close();
  disarm_timers();
  const bool is_job_running = is_open_job_running || (stage_ > Stage::idle && stage_ < Stage::failed);
  if (!is_job_running && !begin_closing_job(true)) world_.loop.on_next_turn(close_hook_);
}

// Tools read the files of a stopped member, so those must have all that it has applied. Returns false if nothing is left to write.
bool Backend::Impl::begin_closing_job(bool may_checkpoint) {
  ASSERT(is_closing());
  if (stage_ != Stage::idle || facts().withholds_batches) return false;
  batcher_.seal_rest();
  if (!tail().has_sealed()) return false;
  batcher_.hurry();
  begin(may_checkpoint ? policy().next_for_batch() : NextJob::batch);
  return true;
}

void Backend::Impl::finish_close() {
  disarm_timers();
  stage_ = Stage::closed;
  if (opened_ != nullptr) std::exchange(opened_, nullptr)->complete(base::fail(open_job_.status().error()));
  if (sources_.is_working() || reader_.is_prefetching()) {
    stage_ = Stage::draining;
    return world_.observer.reached(base::Mark::store_close_waits_for_reads);
  }
  closed_->complete({});
}

// Returns true if close() goes on.
bool Backend::Impl::end_draining() {
  if (stage_ != Stage::draining || sources_.is_working() || reader_.is_prefetching()) return false;
  stage_ = Stage::closed;
  world_.loop.on_next_turn(close_hook_);
  return true;
}

void Backend::Impl::disarm_timers() {
  batcher_.disarm();
  checkpoint_timer_.disarm();
  clean_timer_.disarm();
  retry_timer_.disarm();
  scrubber_.stop();
}

// --- requests ---------------------------------------------------------------------------------------

void Backend::Impl::withhold_batches(bool withholds) {
  state_.withhold_batches(withholds);
  if (!withholds) pump();
}

void Backend::Impl::want_dense_pages(bool wants) {
  if (wants == facts().wants_dense_pages) return;
  state_.want_dense_pages(wants);
  pump();
}

void Backend::Impl::want_durable() {
  if (!facts().has_unsynced_entries() && !tail().has_sealed() && tail().open_is_empty()) return;
  state_.want_durable(tail().applied().index);
  batcher_.want_flush();
  pump();
}

void Backend::Impl::shrink(ShrinkWait& wait) {
  state_.shrink(wait);
  batcher_.want_flush();
  pump();
}

bool Backend::Impl::has_room_for(std::uint64_t row_bytes) {
  if (state_.admit(tail().bytes() + row_bytes)) return true;
  // The next checkpoint measures the disk again.
  if (stage_ != Stage::failed) arm_checkpoint_timer(options_.room_delay);
  return false;
}

// --- any job ----------------------------------------------------------------------------------------

// Begins the next job, if the worker is idle. Call it whenever the policy may decide differently than before.
void Backend::Impl::pump() {
  if (stage_ != Stage::idle || is_closing() || retry_timer_.is_armed()) return;
  batcher_.seal_if_due();
  const bool can_clean = !clean_timer_.is_armed() && (volume_to_clean() || should_repack());
  const bool needs_cleaning = !sources_.is_empty() && policy().needs_space() && (can_clean || facts().sizes.volumes.has_empty);
  if (sources_.cut_off(facts().wal_bytes(), needs_cleaning)) world_.observer.reached(base::Mark::store_snapshot_cut_off);
  if (facts().refuses_data && facts().sizes.volumes.has_empty) sources_.cut_off_all();  // they keep those volumes
  if (sources_.is_empty()) state_.stop_waiting_for_sources();
  const bool can_scrub = scrubber_.is_ready(facts().wal_copy == WalCopy::complete);
  begin(policy().next({.can_scrub = can_scrub, .can_clean = can_clean}));
}

void Backend::Impl::begin(NextJob job) {
  ASSERT(stage_ == Stage::idle);
  switch (job) {
    case NextJob::none: return;
    case NextJob::scrub: stage_ = Stage::scrubbing; return queue_.submit(scrubber_.begin_slice(*store_, *writer_));
    case NextJob::clean: return clean();
    case NextJob::batch: return write_batch();
    case NextJob::checkpoint: return checkpoint();
    case NextJob::restart_wal: state_.set_must_restart_wal(false); return checkpoint();
  }
}

// Returns true if the store goes on. Otherwise it continues its close.
bool Backend::Impl::end_job(bool has_succeeded) {
  const bool was_checkpoint = std::exchange(stage_, Stage::idle) == Stage::checkpointing;
  if (!is_closing()) return true;
  // A close waits for no disk space and no reader, so it repeats neither a failed job nor an incomplete checkpoint.
  if (!has_succeeded || !begin_closing_job(!was_checkpoint)) finish_close();
  return false;
}

// A lack of space is worth another try: nothing was lost, and an operator can free some. All other errors are final.
void Backend::Impl::fail(const base::Error& error) {
  if (error.code == base::Code::no_space) return wait_for_room(error);
  stage_ = Stage::failed;
  disarm_timers();
  listener_->on_failed(error);
}

void Backend::Impl::wait_for_room(const base::Error& error) {
  world_.observer.reached(base::Mark::store_without_space);
  state_.on_no_space(error);
  sources_.cut_off_all();  // without them `-wal` restarts, in the space that it already has
  arm(retry_timer_, options_.retry_delay);
}

void Backend::Impl::on_retry_timer() {
  if (stage_ == Stage::opening) return queue_.submit(open_job_);
  pump();
}

// No effect if the timer is armed already, or the store closes.
void Backend::Impl::arm_checkpoint_timer(base::Duration delay) {
  if (!checkpoint_timer_.is_armed() && !is_closing()) arm(checkpoint_timer_, delay);
}

// Operators take these times for those of the disk, so rests do not count.
void Backend::Impl::time_job(io::Timed what, base::Instant began, base::Duration rested) {
  world_.observer.measures().add(what, std::max(world_.clock.now() - began - rested, base::Duration()));
}

// --- batches ----------------------------------------------------------------------------------------

void Backend::Impl::write_batch() {
  stage_ = Stage::writing;
  state_.begin_batch(world_.clock.now());
  if (facts().uses_volumes) writer_->use_volumes();
  if (facts().uses_packs) writer_->use_packs();
  batch_job_.prepare(*store_, *writer_, tail().oldest(), policy().batch_wal_bytes(), policy().pace());
  queue_.submit(batch_job_);
}

void Backend::Impl::on_batch_written() {
  ASSERT(stage_ == Stage::writing);
  time_job(io::Timed::store_commit, facts().batch_began, batch_job_.rested());
  state_.measure(batch_job_.space(), tail().bytes());
  if (batch_job_.status()) reader_.on_batch_committed();
  forget_batch();
}

// A batch is as large as its largest entry, so this may take several turns.
void Backend::Impl::forget_batch() {
  constexpr std::uint64_t kKeysPerChange = 4;  // what forgetting one costs
  const base::Status status = batch_job_.status();
  if (status) {
    io::Budget& budget = world_.loop.budget();
    const std::uint64_t changes_max = io::Slice(budget).left(io::Work::key_seen) / kKeysPerChange;
    budget.pay(io::Work::key_seen, std::min<std::uint64_t>(changes_max, tail().oldest().changes.size()) * kKeysPerChange);
    if (!tail().forget_some(changes_max)) return world_.loop.on_next_turn(forget_hook_);
    std::unique_ptr<Batch> batch = tail().take_oldest();
    state_.on_batch_stored(*batch, writer_->last_bulk_bytes(), writer_->sizes());
    reader_.free_later(std::move(batch));
    clean_timer_.disarm();
    arm_checkpoint_timer(options_.checkpoint_delay);
    give_present_rows();
  }
  state_.set_must_restart_wal(!status && sources_.is_empty());
  if (!end_job(status.has_value())) return;
  if (!status) return fail(status.error());
  pump();
  listener_->on_room();
}

// --- cleaning ---------------------------------------------------------------------------------------

std::optional<std::uint64_t> Backend::Impl::volume_to_clean() const {
  const Volumes& volumes = writer_->volumes();
  return volumes.next_to_clean(facts().refuses_data ? volumes.next_number() : facts().shrinking.thorough_below);
}

// A search for gaps reads the whole database file. So a store that still accepts data waits until it knows of many.
bool Backend::Impl::should_repack() const {
  const bool is_urgent = facts().refuses_data || facts().wants_dense_pages;
  if (facts().withholds_batches || !(is_urgent || (options_.appends_rows && policy().needs_space()))) return false;
  return writer_->is_repacking() || (is_urgent && !writer_->has_repacked()) || writer_->gap_bytes() > policy().gap_bytes_max(is_urgent);
}

void Backend::Impl::clean() {
  stage_ = Stage::cleaning;
  const std::uint64_t owed_bytes = state_.begin_cleaning();
  const std::optional<std::uint64_t> volume = volume_to_clean();
  if (facts().uses_packs) writer_->use_packs();
  clean_job_.prepare(*store_, *writer_, volume, volume ? std::max(owed_bytes, policy().cleaning_bytes_min()) : policy().repacking_bytes());
  queue_.submit(clean_job_);
}

void Backend::Impl::on_cleaned() {
  // The WAL's syncs wait for those of cleaning, so it rests between its steps.
  constexpr std::int64_t kCleaningsPerBatchDelay = 4;
  ASSERT(stage_ == Stage::cleaning);
  state_.on_cleaning_ended(writer_->sizes());
  state_.measure(clean_job_.space(), tail().bytes());
  const base::Status& status = clean_job_.status();
  if (!end_job(status.has_value())) return;
  if (!status && status.error().code != base::Code::no_space) return fail(status.error());
  if (status) {
    if (clean_job_.is_of_volume()) world_.observer.reached(base::Mark::store_volume_cleaned);
    state_.on_bulks_moved(writer_->last_bulk_bytes());
    if (!policy().needs_space() || tail().has_sealed()) arm(clean_timer_, options_.batch_delay / kCleaningsPerBatchDelay);
  } else {
    world_.observer.reached(base::Mark::store_cleaning_without_space);
    state_.end_thorough_cleaning();
    arm(clean_timer_, options_.room_delay);
  }
  if (!status || policy().must_checkpoint_first() || policy().needs_empty_volumes_deleted()) state_.want_checkpoint(CheckpointDue::to_copy);
  arm_checkpoint_timer(options_.checkpoint_delay);
  pump();
}

// --- checkpoints ------------------------------------------------------------------------------------

void Backend::Impl::on_checkpoint_timer() {
  state_.want_checkpoint(CheckpointDue::to_sync);
  pump();
}

void Backend::Impl::checkpoint() {
  stage_ = Stage::checkpointing;
  const CheckpointPlan plan = policy().plan_checkpoint(world_.clock.now());
  state_.begin_checkpoint(plan, writer_->volumes().next_number(), world_.clock.now());
  checkpoint_job_.prepare(*store_, *writer_, plan.vacuum_pages, plan.wal_bytes_max, policy().pace());
  queue_.submit(checkpoint_job_);
}

void Backend::Impl::on_checkpointed() {
  // A checkpoint that the loop's own read has kept from finishing is repeated after this long.
  constexpr base::Duration kIncompleteDelay = std::chrono::milliseconds(5);
  ASSERT(stage_ == Stage::checkpointing);
  const base::Result<bool> is_complete = checkpoint_job_.covered();
  const std::optional<base::Error> shortage = checkpoint_job_.shortage();
  time_job(io::Timed::store_checkpoint, facts().checkpoint_began, checkpoint_job_.rested());
  const bool has_mark_moved = state_.on_checkpoint_ended(writer_->sizes(), is_complete.has_value());
  state_.measure(checkpoint_job_.space(), tail().bytes());
  if (!end_job(is_complete.has_value())) return;
  if (!is_complete) return fail(is_complete.error());
  scrubber_.on_checkpoint(*is_complete, shortage.has_value());
  if (*is_complete) {
    state_.on_wal_copied(shortage.has_value(), tail().has_sealed());
    checkpoint_timer_.disarm();
    if (facts().sizes.free_pages > options_.vacuum_pages) arm(checkpoint_timer_, policy().vacuum_delay());
    else if (facts().refuses_data) arm(checkpoint_timer_, options_.room_delay);
  } else {
    state_.on_wal_left(shortage.has_value(), !sources_.is_empty());
    if (facts().waits_for_sources) world_.observer.reached(base::Mark::store_checkpoint_waits);
    if (shortage) wait_for_room(*shortage);
    else if (!facts().waits_for_sources) arm(retry_timer_, kIncompleteDelay);
  }
  if (!writer_->volumes().has_garbage_below(facts().shrinking.thorough_below)) state_.end_thorough_cleaning();
  pump();
  if (has_mark_moved) listener_->on_durable(facts().durable);
  if (*is_complete) go_on_shrinking();
}

// Call it after a complete checkpoint. While a snapshot is read, the file cannot become smaller.
void Backend::Impl::go_on_shrinking() {
  if (!facts().is_shrinking()) return;
  if (facts().shrinking.pages_left != 0 && sources_.is_empty()) {
    state_.want_checkpoint(CheckpointDue::to_copy);
    return pump();
  }
  if (facts().shrinking.thorough_below > 0 && sources_.is_empty()) return;  // cleaning requests the next checkpoint
  state_.end_shrinking();
}

// --- the scrub --------------------------------------------------------------------------------------

void Backend::Impl::on_scrubbed() {
  ASSERT(stage_ == Stage::scrubbing);
  if (!end_job(scrubber_.status().has_value())) return;
  switch (scrubber_.end_slice(facts().wal_copy == WalCopy::complete)) {
    case Scrubber::Verdict::none: break;
    // An idle store would run no checkpoint by itself.
    case Scrubber::Verdict::suspect: state_.want_checkpoint(CheckpointDue::to_copy); break;
    case Scrubber::Verdict::failed: return fail(scrubber_.status().error());
  }
  pump();
}

// --- snapshots --------------------------------------------------------------------------------------

// A page that has missed a write has a valid checksum, so a new reader may find an earlier state.
base::Status Backend::Impl::check_is_current(base::LogIndex read) const {
  if (read >= facts().stored) return {};
  return base::fail(base::Code::damaged, store_->directory() + ": the store reads as of log index " + base::to_text(read) +
                                             ", but was written up to " + base::to_text(facts().stored));
}

base::Result<std::unique_ptr<Snapshot>> Backend::Impl::take_snapshot() {
  ASSERT(store_ != nullptr);
  ASSERT(!is_closing());
  auto snapshot = sources_.take(*store_, facts().uses_volumes, facts().sizes.bytes_in_use(), facts().wal_bytes());
  if (!snapshot) return snapshot;
  if (const base::Status checked = check_is_current((*snapshot)->applied()); !checked) return base::fail(checked.error());
  return snapshot;
}

base::Result<std::unique_ptr<RowSnapshot>> Backend::Impl::take_rows(unsigned times, io::WorkQueue* queue) {
  ASSERT(store_ != nullptr);
  if (is_closing()) return base::fail(base::Code::unavailable, "the store is closing");
  if (queue == nullptr && row_queue_ == nullptr) row_queue_ = world_.workers.open_queue("store rows");
  auto rows = sources_.take_rows(*store_, queue != nullptr ? *queue : *row_queue_, times, facts().sizes.bytes_in_use(), facts().wal_bytes());
  if (!rows) return rows;
  if (const base::Status checked = check_is_current((*rows)->applied().index); !checked) return base::fail(checked.error());
  return rows;
}

// `-wal` restarts only while no snapshot is open, so an endless series of overlapping ones would make it grow without end.
bool Backend::Impl::may_take_present_rows() const {
  return !tail().entry_is_open() && (facts().wal_bytes() < options_.snapshot_wal_bytes || facts().wal_copy == WalCopy::complete);
}

void Backend::Impl::take_present_rows(io::WorkQueue& queue, RowSnapshotWait& wait) {
  ASSERT(!tail().entry_is_open());
  if (!is_closing()) batcher_.seal_now();
  wait.queue = &queue;
  wait.batch = tail().newest_batch();
  snapshot_waits_.push_back(wait);
  give_present_rows();
  pump();
}

// The files have the state of a batch only until the next one is written.
void Backend::Impl::give_present_rows() {
  while (!snapshot_waits_.is_empty() && (is_closing() || snapshot_waits_.front().batch <= tail().taken_batch())) {
    RowSnapshotWait& wait = snapshot_waits_.pop_front();
    ASSERT(is_closing() || wait.batch == tail().taken_batch());
    wait.on_rows(take_rows(0, wait.queue));
  }
}

// Another source may still be open, but this one may have been the older of the two.
void Backend::Impl::on_source_gone() {
  if (end_draining()) return;
  state_.stop_waiting_for_sources();
  pump();
}

// --- the interface ----------------------------------------------------------------------------------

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

std::shared_ptr<void> Backend::retire() { return impl_->reader().retire(); }

void Backend::use_volumes() { impl_->state().use_volumes(); }
void Backend::use_packs() { impl_->state().use_packs(); }
void Backend::want_dense_pages(bool wants) { impl_->want_dense_pages(wants); }
void Backend::withhold_batches(bool withholds) { impl_->withhold_batches(withholds); }

base::LogIndex Backend::applied() const { return impl_->tail().applied().index; }
base::Term Backend::applied_term() const { return impl_->tail().applied().term; }
base::Hash128 Backend::state() const { return impl_->tail().state(); }

void Backend::put(Row row, const base::Hash128* replaced) {
  impl_->reader().forget(row.bucket, row.id);
  impl_->tail().put(std::move(row), replaced);
}

void Backend::erase(Bucket bucket, std::uint64_t id, const base::Hash128& replaced) {
  impl_->reader().forget(bucket, id);
  impl_->tail().erase(bucket, id, replaced);
}

void Backend::append(std::uint64_t id, std::string_view value) { impl_->tail().append(id, value); }
void Backend::append_owned(std::uint64_t id, std::string value) { impl_->tail().append_owned(id, std::move(value)); }
void Backend::append_local(std::uint64_t id, std::string value) { impl_->tail().append_local(id, std::move(value)); }
// The caller discards such a row at the end of its entry.
bool Backend::is_in_open_batch(std::uint64_t id) const {
  const AppendedRows& appended = impl_->tail().open().appended;
  if (!appended.covers(id)) return false;
  appended.prefetch(id);
  return true;
}

Changes Backend::finish_entry(base::EntryId id) {
  const Changes changes = impl_->tail().finish_entry(id);
  impl_->batcher().on_change();
  return changes;
}

void Backend::discard(Bucket bucket, std::uint64_t id) {
  impl_->reader().forget(bucket, id);
  impl_->tail().discard(bucket, id);
  impl_->batcher().on_change();
}

std::uint64_t Backend::discards_max() const { return impl_->batcher().discards_max(); }

io::Budget& Backend::budget() const { return impl_->world().loop.budget(); }
io::ReplayHook& Backend::replay_hook() const { return impl_->world().random.replay_hook(); }

base::Result<std::optional<std::string_view>> Backend::read(Bucket bucket, std::uint64_t id) {
  const base::Result<std::optional<RowView>> row = impl_->reader().read(bucket, id);
  if (!row) return base::fail(row.error());
  return *row ? std::optional((*row)->value) : std::nullopt;
}

// Memory may have lost what it had a moment before. So a caller that has waited once for a row reads it in any case.
base::Result<std::optional<std::string_view>> Backend::read_at_once(std::uint64_t id, RowWait& wait) {
  const bool may_wait = std::exchange(wait.id_, 0) == id || impl_->is_closing();
  const base::Result<std::optional<RowView>> row = impl_->reader().read(Bucket::key, id, may_wait);
  if (!row && !may_wait && row.error().code == base::Code::unavailable) {
    wait.id_ = id;
    bring({id}, wait);
  }
  if (!row) return base::fail(row.error());
  return *row ? std::optional((*row)->value) : std::nullopt;
}

base::Result<std::optional<std::string_view>> Backend::read_appended(std::uint64_t id, ReadKind kind, bool may_wait) {
  return impl_->reader().read_appended(id, kind, may_wait || impl_->is_closing());
}

bool Backend::bring(std::vector<std::uint64_t> ids, RowWait& wait) {
  if (impl_->is_closing()) return false;
  impl_->reader().bring(std::move(ids), wait);
  return true;
}

void Backend::reserve_for_read(std::size_t row_bytes) { impl_->reader().reserve_for_read(row_bytes); }

base::Result<std::optional<RowView>> Backend::read_at_or_after(Bucket bucket, std::uint64_t from) {
  base::Result<Step> found = impl_->reader().step_to(bucket, from, base::Duration::max());
  if (!found) return base::fail(std::move(found.error()));
  return found->row;
}
base::Result<Step> Backend::step_to(Bucket bucket, std::uint64_t from) {
  constexpr base::Duration kStepMax = std::chrono::microseconds(200);
  return impl_->reader().step_to(bucket, from, kStepMax);
}

bool Backend::has_room_for(std::uint64_t row_bytes) { return impl_->has_room_for(row_bytes); }
DiskRoom Backend::room() const { return impl_->facts().room.room(impl_->tail().bytes(), impl_->facts().sizes); }
bool Backend::is_tight() const { return impl_->facts().is_tight(impl_->tail().bytes()); }

std::uint64_t Backend::unmaterialised_bytes() const { return impl_->tail().bytes(); }
std::uint64_t Backend::tail_memory_bytes() const { return impl_->tail().memory_bytes(); }
void Backend::hurry() { impl_->batcher().hurry(); }
std::uint64_t Backend::newest_batch() const { return impl_->tail().newest_batch(); }
std::uint64_t Backend::stored_batch() const { return impl_->tail().taken_batch(); }
void Backend::want_durable() { impl_->want_durable(); }
void Backend::shrink(ShrinkWait& wait) { impl_->shrink(wait); }
base::StoreMark Backend::durable_mark() const { return impl_->facts().durable; }

base::Result<std::unique_ptr<Snapshot>> Backend::take_snapshot() { return impl_->take_snapshot(); }
base::Result<std::unique_ptr<RowSnapshot>> Backend::take_rows(unsigned times) { return impl_->take_rows(times); }
void Backend::take_present_rows(io::WorkQueue& queue, RowSnapshotWait& wait) { impl_->take_present_rows(queue, wait); }
bool Backend::may_take_present_rows() const { return impl_->may_take_present_rows(); }

std::size_t Backend::open_read_count() const { return impl_->open_read_count(); }
std::uint64_t Backend::size_bytes() const { return impl_->facts().sizes.bytes(); }
std::uint64_t Backend::size_in_use_bytes() const { return impl_->facts().sizes.bytes_in_use(); }

void Backend::check_invariants() const { impl_->check_invariants(); }

}  // namespace sqlite

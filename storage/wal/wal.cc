#include "storage/wal/wal.h"

#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/base/mark.h"
#include "core/base/release.h"
#include "io/measure_list.h"
#include "storage/wal/archive.h"
#include "storage/wal/housekeeping.h"
#include "storage/wal/scrub.h"
#include "storage/wal/segments.h"
#include "storage/wal/write_operation.h"

namespace wal::inline lockstep_internal {

// An append is encoded at once. It then waits for the empty batch in flight, if there is one, and for the next segment, if
// it does not fit the current one; is written; and completes when it is durable.
class Wal::Impl final : WriteListener, HousekeepingListener, EntryReader, ScrubListener {
 public:
  Impl(const io::World& world, Options options, Recovered recovered, WalListener& listener);
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl();

  void append(const Batch& batch, io::Completion& done);
  bool is_writing() const { return done_ != nullptr; }
  void give_up_waiting();
  void close(io::Completion& done);
  Archive& archive() { return archive_; }
  void allow_repair();
  std::optional<base::LogIndex> damaged_through() const;
  void read(base::LogIndex first, std::uint64_t bytes_max, EntryReader& reader);
  std::uint64_t segment_count() const { return segments_->closed_count() + 1 + (housekeeping_.prepared() ? 1 : 0); }

 private:
  enum class Stage : std::uint8_t {
    idle,     // no append
    waiting,  // encoded; for the empty batch in flight, or for the next segment
    writing,  // in flight
    failed,   // the error goes out on the next turn
  };

  void encode(const Batch& batch);
  void pump();
  bool switch_segment();
  void write(BatchWriter& writer);
  void tell_vote(std::string_view path, std::uint64_t offset, std::string_view bytes);
  void on_batch_durable();
  void prepare_ahead();
  void wait_for_room(const base::Error& error);
  void fail(const base::Error& error);
  void tell_failure();
  void finish_append(base::Status status);
  void close_when_idle();

  void on_written(base::Status status) override;
  void on_prepared(base::Status status) override;
  void on_retired(base::Status status) override;
  void on_entries(std::vector<base::Entry> entries) override;
  void on_scrubbed(SegmentNumber segment, base::Status status) override;
  ClosedSegment to_scrub(SegmentNumber from) const override;
  void on_timer();        // the log is idle: prove its last batch; or it waits for room: look again
  void on_end_of_turn();  // of the turn after: what must not complete inside a call

  const io::World world_;
  const Options options_;
  WalListener& listener_;
  const std::unique_ptr<Segments> segments_;
  std::optional<base::Error> failed_;  // final
  bool is_failure_told_ = false;       // to the listener, or by an append

  // The append.
  Stage stage_ = Stage::idle;
  io::Completion* done_ = nullptr;
  BatchWriter batch_;
  bool begins_segment_ = false;     // it does not fit the current one, and carries the whole state
  bool begins_log_ = false;         // it says where the log begins
  bool is_reset_ = false;           // and a snapshot took the place of what was in it
  std::optional<base::LogStart> anchor_;  // the end of the log before it
  base::EntryId first_;             // of its entries; 0/0 when it has none
  base::EntryId last_;
  SegmentNumber oldest_announced_;  // segments below go once it is durable
  base::Term term_told_;            // the observer knows of this term and vote
  base::MemberId vote_told_;

  BatchWriter proof_;  // the empty batch
  bool is_prepare_put_off_ = false;  // the disk was full: try again when there is no way around it
  // The disk has no room for the segment that an append waits for. Meanwhile the smallest one will do.
  std::optional<base::Error> no_room_;
  // To the operator, until a segment of the usual length finds room again.
  bool is_put_off_told_ = false;
  bool is_full_told_ = false;
  io::Completion* closing_ = nullptr;
  WriteOperation operation_;
  base::Instant written_at_;  // what is under way, or was last
  EntryReader* reader_ = nullptr;
  bool writes_anchors_ = false;
  SegmentNumber damaged_;  // the newest one that the scrub has reported
  Scrub scrub_{world_, options_, *this};
  Archive archive_;
  Housekeeping housekeeping_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

Wal::Impl::Impl(const io::World& world, Options options, Recovered recovered, WalListener& listener)
    : world_(world),
      options_(std::move(options)),
      listener_(listener),
      segments_(std::move(recovered.segments)),
      operation_(*this),
      archive_(world_, options_, segments_->tail().start.last_dropped.index, housekeeping_),
      housekeeping_(world_, options_, segments_->current().header.identity, *this) {
  world_.observer.reached(recovered.marks);
  Segments::Rewritten& rewritten = segments_->rewritten;
  if (!rewritten.bytes.empty()) {
    tell_vote(segments_->current().path, kFirstBatchOffset, rewritten.bytes);
    if (rewritten.last != base::EntryId()) {
      world_.observer.on_event(
          io::WroteEntries{segments_->current().path, kFirstBatchOffset, rewritten.bytes, rewritten.first, rewritten.last});
    }
    base::release(rewritten.bytes);
  }
  world_.observer.on_event(io::LogSynced{segments_->tail().last.index});
  world_.clock.arm(timer_, world_.clock.now() + options_.idle_proof_delay);
  prepare_ahead();
}

Wal::Impl::~Impl() = default;

// --- appending --------------------------------------------------------------------------------------

void Wal::Impl::append(const Batch& batch, io::Completion& done) {
  ASSERT(stage_ == Stage::idle);
  ASSERT(closing_ == nullptr);
  ASSERT(batch.hard_state || batch.store_mark || batch.start || !batch.entries.empty());
  done_ = &done;
  timer_.disarm();
  if (failed_) {
    stage_ = Stage::failed;
    return world_.loop.on_next_turn(hook_);
  }
  if (batch.is_reset) archive_.lose_through(batch.start->last_dropped.index);
  const bool replaces_entries = !batch.entries.empty() && batch.entries.front().id.index <= segments_->tail().last.index;
  anchor_ = writes_anchors_ && !batch.is_reset && !replaces_entries ? std::optional(segments_->anchor()) : std::nullopt;
  segments_->apply(batch);
  encode(batch);
  stage_ = Stage::waiting;
  if (operation_.is_running()) world_.observer.reached(base::Mark::log_waits_for_proof);
  pump();
}

void Wal::Impl::encode(const Batch& batch) {
  first_ = batch.entries.empty() ? base::EntryId() : batch.entries.front().id;
  last_ = batch.entries.empty() ? base::EntryId() : batch.entries.back().id;
  begins_log_ = batch.start.has_value();
  is_reset_ = batch.is_reset;
  batch_.begin();
  if (batch.hard_state) batch_.add(*batch.hard_state);
  if (batch.store_mark) batch_.add(*batch.store_mark);
  if (batch.start) {
    oldest_announced_ = segments_->oldest_needed();
    batch_.add(*batch.start, oldest_announced_);
    if (batch.is_reset) batch_.add_reset();
  }
  for (const base::Entry& entry : batch.entries) batch_.add(entry);

  const OpenSegment& current = segments_->current();
  begins_segment_ = current.end + batch_.padded_bytes() + kSectorBytes > current.header.bytes || current.header.number == damaged_;
  if (!begins_segment_) return;
  const Segments::Tail& tail = segments_->tail();
  oldest_announced_ = segments_->oldest_needed_after_switch();
  batch_.begin();
  batch_.add(tail.hard_state);
  batch_.add(tail.store_mark);
  batch_.add(tail.start, oldest_announced_);
  if (anchor_) batch_.add_anchor(*anchor_);
  if (batch.is_reset) batch_.add_reset();
  for (const base::Entry& entry : batch.entries) batch_.add(entry);
  if (batch.is_reset) world_.observer.reached(base::Mark::log_reset_in_next_segment);
  if (segment_bytes_for(options_, batch_.padded_bytes()) > segment_bytes_for(options_, 0)) world_.observer.reached(base::Mark::log_batch_outsized);
}

// Takes the append one step further, if it can go.
void Wal::Impl::pump() {
  if (stage_ != Stage::waiting || operation_.is_running() || failed_) return;
  if (begins_segment_ && !switch_segment()) return;
  stage_ = Stage::writing;
  if (last_ != base::EntryId()) segments_->note_entries(last_.index);
  write(batch_);
}

// False while the next segment is being made.
bool Wal::Impl::switch_segment() {
  if (housekeeping_.is_preparing()) return false;
  const std::uint64_t least = least_segment_bytes_for(batch_.padded_bytes());
  const std::optional<OpenSegment>& prepared = housekeeping_.prepared();
  if (!prepared || prepared->header.bytes < least) {
    housekeeping_.prepare(segments_->current().header.number.next(), no_room_ ? least : segment_bytes_for(options_, batch_.padded_bytes()));
    return false;
  }
  segments_->switch_to(housekeeping_.take());
  is_prepare_put_off_ = false;
  no_room_.reset();
  return true;
}

void Wal::Impl::write(BatchWriter& writer) {
  OpenSegment& current = segments_->current();
  const BatchNumber number = segments_->next_batch;
  // One batch in flight: everything before this one is durable.
  const std::string_view bytes = writer.seal(current.header, {number, number, current.chain});
  ASSERT(current.end + bytes.size() <= current.header.bytes);
  const std::uint64_t offset = current.end;
  if (offset == kFirstBatchOffset) current.first_batch = number;
  segments_->next_batch = number.next();
  current.end += bytes.size();
  current.chain = writer.checksum();
  if (&writer == &batch_ && begins_log_) {
    const Segments::Tail& tail = segments_->tail();
    world_.observer.on_event(io::WroteStart{current.path, offset, bytes, tail.start.last_dropped, tail.store_mark, is_reset_});
  }
  if (&writer == &batch_ && last_ != base::EntryId()) {
    world_.observer.on_event(io::WroteEntries{current.path, offset, bytes, first_, last_});
  }
  const base::HardState& hard_state = segments_->tail().hard_state;
  if (&writer == &batch_ && (hard_state.term != term_told_ || hard_state.voted_for != vote_told_)) tell_vote(current.path, offset, bytes);
  world_.observer.measures().add(io::Count::log_bytes, bytes.size());
  written_at_ = world_.clock.now();
  operation_.start(*current.file, offset, bytes);
}

void Wal::Impl::tell_vote(std::string_view path, std::uint64_t offset, std::string_view bytes) {
  const base::HardState& hard_state = segments_->tail().hard_state;
  term_told_ = hard_state.term;
  vote_told_ = hard_state.voted_for;
  world_.observer.on_event(io::WroteVote{path, offset, bytes, term_told_, vote_told_});
}

void Wal::Impl::on_written(base::Status status) {
  if (!status && !failed_) failed_ = status.error();
  if (status) {
    const io::LogFile::Times times = segments_->current().file->last_times().value_or(io::LogFile::Times{{}, world_.clock.now() - written_at_});
    world_.observer.measures().add(io::Timed::log_write, times.write);
    world_.observer.measures().add(io::Timed::log_sync, times.sync);
    constexpr base::Duration kSlowSync = std::chrono::seconds(1);  // etcd's threshold and text, for alert rules
    if (times.write + times.sync > kSlowSync) {
      world_.observer.log(io::Level::warn, "slow fdatasync",
                          {{"took", base::duration_text(times.write + times.sync)}, {"expected-duration", base::duration_text(kSlowSync)}});
    }
  }
  if (stage_ == Stage::writing) {
    if (status) on_batch_durable();
    finish_append(std::move(status));
    return tell_failure();
  }
  // It was the empty batch. An append that came meanwhile goes on, or learns of the failure.
  if (failed_) {
    fail(*failed_);
  } else {
    pump();
  }
  close_when_idle();
}

void Wal::Impl::on_batch_durable() {
  world_.observer.on_event(io::LogSynced{segments_->tail().last.index});
  std::vector<ClosedSegment> obsolete = segments_->take_below(oldest_announced_);
  for (ClosedSegment& segment : obsolete) {
    if (segment.number == damaged_) segment.bytes = 0;  // so it is not recycled
  }
  archive_.take(obsolete);
  prepare_ahead();
  world_.clock.arm(timer_, world_.clock.now() + options_.idle_proof_delay);
}

void Wal::Impl::finish_append(base::Status status) {
  ASSERT(done_ != nullptr);
  stage_ = Stage::idle;
  if (!status) is_failure_told_ = true;
  std::exchange(done_, nullptr)->complete(std::move(status));
}

void Wal::Impl::fail(const base::Error& error) {
  if (!failed_) failed_ = error;
  timer_.disarm();
  tell_failure();
  // An append in flight completes with what comes of it; one behind the empty batch when that is done.
  if (stage_ != Stage::waiting || operation_.is_running()) return;
  stage_ = Stage::failed;
  world_.loop.on_next_turn(hook_);
}

// An idle member may append nothing for long, and would go on serving.
void Wal::Impl::tell_failure() {
  if (!failed_ || is_failure_told_ || stage_ != Stage::idle || closing_ != nullptr) return;
  is_failure_told_ = true;
  world_.observer.reached(base::Mark::log_failed_idle);
  listener_.on_wal_failed(*failed_);
}

// --- between appends --------------------------------------------------------------------------------

void Wal::Impl::on_timer() {
  if (stage_ == Stage::waiting) return pump();  // for room
  ASSERT(stage_ == Stage::idle);
  ASSERT(!operation_.is_running());
  if (failed_) return;
  // Every batch leaves a sector free for its proof. Where none is left the last batch is a proof already: a start on a full disk goes on in
  // a segment that may have ended so.
  const OpenSegment& current = segments_->current();
  if (current.end + kSectorBytes > current.header.bytes) return;
  proof_.begin();
  write(proof_);
}

void Wal::Impl::prepare_ahead() {
  const OpenSegment& current = segments_->current();
  const bool is_half_full = current.end - kFirstBatchOffset > (current.header.bytes - kFirstBatchOffset) / 2;
  if (!is_half_full || housekeeping_.prepared() || housekeeping_.is_preparing() || is_prepare_put_off_) return;
  housekeeping_.prepare(current.header.number.next(), segment_bytes_for(options_, 0));
}

void Wal::Impl::on_prepared(base::Status status) {
  archive_.on_free_bytes();
  const bool is_awaited = stage_ == Stage::waiting && begins_segment_;
  if (status) {
    if (housekeeping_.prepared()->header.bytes >= segment_bytes_for(options_, 0)) is_put_off_told_ = is_full_told_ = false;
    pump();
  } else if (status.error().code != base::Code::no_space) {
    fail(status.error());
  } else if (is_awaited) {
    wait_for_room(status.error());
  } else {
    is_prepare_put_off_ = true;
    world_.observer.reached(base::Mark::log_segment_put_off);
    if (!std::exchange(is_put_off_told_, true)) {
      world_.observer.log(io::Level::warn, "no disk space for the next WAL segment; will retry when it is needed",
                          {{"error", status.error().detail}});
    }
  }
  close_when_idle();
}

// Nothing is lost, and nobody was promised anything: the append waits like one on a slow disk.
void Wal::Impl::wait_for_room(const base::Error& error) {
  if (operation_.is_given_up()) return fail(error);
  if (!std::exchange(no_room_, error)) return pump();  // a smaller one may fit
  if (!std::exchange(is_full_told_, true)) {
    world_.observer.log(io::Level::error, "the disk is full; WAL writes are blocked until space is freed", {{"error", error.detail}});
  }
  world_.clock.arm(timer_, world_.clock.now() + options_.room_retry_delay);
}

void Wal::Impl::give_up_waiting() {
  operation_.give_up_waiting();
  if (stage_ == Stage::waiting && no_room_ && !housekeeping_.is_preparing() && !operation_.is_running()) fail(*no_room_);
}

void Wal::Impl::on_retired(base::Status status) {
  if (status) archive_.on_free_bytes();
  else fail(status.error());
  close_when_idle();
}

void Wal::Impl::read(base::LogIndex first, std::uint64_t bytes_max, EntryReader& reader) {
  ASSERT(closing_ == nullptr);
  reader_ = &reader;
  archive_.read(first, bytes_max, *segments_, *this);
}

void Wal::Impl::on_entries(std::vector<base::Entry> entries) {
  if (closing_ != nullptr) return close_when_idle();
  reader_->on_entries(std::move(entries));
}

void Wal::Impl::allow_repair() {
  if (closing_ == nullptr && !std::exchange(writes_anchors_, true)) scrub_.start(housekeeping_.queue());
}

ClosedSegment Wal::Impl::to_scrub(SegmentNumber from) const {
  ClosedSegment segment = segments_->at_or_after(from);
  const bool is_being_written = segment.number == segments_->current().header.number && operation_.is_running();
  const bool is_first = segments_->current().first_batch.next() == segment.batches_end;
  if (is_being_written) segment.batches_end = is_first ? BatchNumber() : segment.batches_end.previous();
  return segment;
}

void Wal::Impl::on_scrubbed(SegmentNumber segment, base::Status status) {
  if (closing_ != nullptr) return close_when_idle();
  // After any other error the segment is read again in the next pass.
  if (status || status.error().code != base::Code::damaged || failed_ || !segments_->has(segment) || segments_->has(damaged_)) return;
  damaged_ = segment;
  listener_.on_wal_damaged({segment.value(), segment_path(options_.directory, segment), status.error()});
}

std::optional<base::LogIndex> Wal::Impl::damaged_through() const {
  if (!segments_->has(damaged_)) return std::nullopt;
  base::LogIndex through;
  for (SegmentNumber number = segments_->at_or_after({}).number; number <= damaged_; number = number.next()) {
    through = std::max(through, segments_->at_or_after(number).last);
  }
  return through;
}

void Wal::Impl::close(io::Completion& done) {
  ASSERT(stage_ == Stage::idle);
  ASSERT(closing_ == nullptr);
  closing_ = &done;
  timer_.disarm();
  scrub_.stop();
  archive_.keep_behind(std::nullopt);
  close_when_idle();
}

void Wal::Impl::close_when_idle() {
  if (closing_ == nullptr || operation_.is_running() || housekeeping_.is_busy() || archive_.is_reading() || scrub_.is_busy()) return;
  world_.loop.on_next_turn(hook_);
}

void Wal::Impl::on_end_of_turn() {
  if (stage_ == Stage::failed) return finish_append(base::fail(*failed_));
  if (closing_ != nullptr) std::exchange(closing_, nullptr)->complete({});
}

// --- the facade -------------------------------------------------------------------------------------

Wal::Wal(const io::World& world, Options options, Recovered recovered, WalListener& listener)
    : impl_(std::make_unique<Impl>(world, std::move(options), std::move(recovered), listener)) {}
Wal::~Wal() = default;
void Wal::append(const Batch& batch, io::Completion& done) { impl_->append(batch, done); }
bool Wal::is_writing() const { return impl_->is_writing(); }
void Wal::give_up_waiting() { impl_->give_up_waiting(); }
void Wal::close(io::Completion& done) { impl_->close(done); }
void Wal::keep_behind(std::optional<base::LogIndex> index) { impl_->archive().keep_behind(index); }
base::LogIndex Wal::lost_through() const { return impl_->archive().lost_through(); }
Wal::Kept Wal::kept() const { return {impl_->archive().bytes(), impl_->archive().bytes_max()}; }
void Wal::read(base::LogIndex first, std::uint64_t bytes_max, EntryReader& reader) { impl_->read(first, bytes_max, reader); }
bool Wal::is_reading() const { return impl_->archive().is_reading(); }
void Wal::allow_repair() { impl_->allow_repair(); }
std::optional<base::LogIndex> Wal::damaged_through() const { return impl_->damaged_through(); }
std::uint64_t Wal::segment_count() const { return impl_->segment_count(); }

}  // namespace wal

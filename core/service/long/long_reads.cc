#include "core/service/long/long_reads.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/service/protocol.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

// --- a read -------------------------------------------------------------------------------------------

LongRead::LongRead(LongReads& reads, LongRequest request, io::Callback on_ready)
    : reads_(reads), request_(std::move(request)), on_ready_(on_ready) {
  if (reads_.context_.is_stopping) answers_.push_back(Answer::error(status_of(node::ErrorId::stopped)));
  else reads_.queue_.push_back(*this);
  reads_.wake();
}

LongRead::~LongRead() {
  if (lane_ != nullptr) lane_->forget_read();
}

const Answer* LongRead::front() {
  if (answers_.empty()) return nullptr;
  if (node::is_concerned_by_alarm(reads_.machine_)) answers_ = {Answer::error(status_of(node::ErrorId::corrupt))};
  return &answers_.front();
}

void LongRead::pop() {
  answers_.pop_front();
  has_popped_ = true;
  active_at_ = reads_.now();
  if (answers_.empty()) reads_.wake();
}

void LongRead::fail(Answer error) {
  unlink();
  if (lane_ != nullptr) lane_->forget_read();
  answers_ = {std::move(error)};
  on_ready_();
}

// --- a lane -------------------------------------------------------------------------------------------

LongLane::LongLane(LongReads& reads, std::size_t number)
    : reads_(reads),
      runner_(reads.make_service_, reads.machine_.handlers().watch().get(), reads.machine_.state().limits().long_batch_bytes),
      queue_(reads.context_.world.workers.open_queue("long read " + std::to_string(number))) {}

void LongLane::begin(LongRead& read) {
  ASSERT(is_idle());
  stage_ = Stage::preparing;
  status_ = {};
  read_ = &read;
  read.lane_ = this;
}

void LongLane::forget_read() {
  std::exchange(read_, nullptr)->lane_ = nullptr;
  RowSnapshotWait::unlink();
  if (snapshot_ != nullptr) snapshot_->interrupt();
  reads_.wake();
}

void LongLane::fail(const rpc::Status& why) {
  if (read_ != nullptr) read_->fail(Answer::error(why));
}

void LongLane::advance(bool is_wanted) {
  if (!status_) fail_for(std::exchange(status_, {}).error());
  if (read_ != nullptr && stage_ == Stage::preparing) prepare();
  if (read_ != nullptr) check_limits(is_wanted);
  if (stage_ == Stage::idle || stage_ == Stage::working) return;

  if (read_ == nullptr) {
    drop_state();
    stage_ = Stage::idle;
  } else if (snapshot_ != nullptr && read_->answers_.empty()) {
    const base::Status submitted = snapshot_->submit(*this);
    ASSERT(submitted.has_value());  // check_limits() has asked
    stage_ = Stage::working;
  }
}

void LongLane::prepare() {
  Machine& machine = reads_.machine_;
  const LongRequest& request = read_->request_;
  if (request.method != nullptr) {
    if (request.method->until <= machine.header().version) return fail(method_retired(request.method->name));
    if (std::optional<Answer> refused = machine.handlers().refusal_of_read(request.handler())) return read_->fail(std::move(*refused));
  }
  if (machine.is_switching_stores() || machine.is_within_entry() || !machine.backend().may_take_present_rows()) return;
  const io::Slice slice = io::Slice::beside_others(reads_.context_.loop.budget(), machine.state().limits().erased_rows_per_step);
  if (machine.store().tables().make_index_exact(slice)) freeze();
  else reads_.wake();
}

void LongLane::freeze() {
  Machine& machine = reads_.machine_;
  Tables& tables = machine.store().tables();
  machine.state().set_migration_options();
  auto state = std::make_shared<FrozenState>(tables.snapshot_keys(machine.schema().own_table_count()),
                                             static_cast<std::uint32_t>(machine.header().version), machine.header().now,
                                             machine.schema().definition().run.agreed);
  constexpr std::uint64_t kKeysPerSection = 2048;  // a snapshot copies one pointer for each
  reads_.context_.loop.budget().pay(io::Work::key_seen, tables.row_count() / kKeysPerSection);
  unshared_before_ = tables.unshared_bytes();
  frozen_bytes_ = 0;
  for (const base::KeyMap& keys : state->keys) frozen_bytes_ += keys.memory_bytes();

  const LongRequest& request = read_->request_;
  std::optional<CrashRecord> record;
  if (request.method != nullptr)
    record = machine.own_crashes().record_for(request.method->name, HandlerRole::method, request_of(request.handler()));
  runner_.begin(request, record, std::move(state));
  stage_ = Stage::pinning;
  machine.backend().take_present_rows(*queue_, *this);
}

void LongLane::on_rows(base::Result<std::unique_ptr<sqlite::RowSnapshot>> rows) {
  ASSERT(stage_ == Stage::pinning);
  stage_ = Stage::resting;
  if (rows) snapshot_ = std::move(*rows);
  else status_ = base::fail(rows.error());
  reads_.wake();
}

void LongLane::check_limits(bool is_wanted) {
  constexpr int kTimeoutsOfPatience = 5;
  const bool is_stalled =
      !read_->answers_.empty() && reads_.now() - read_->active_at_ > kTimeoutsOfPatience * reads_.context_.config.election_timeout;
  if (is_stalled && is_wanted) return fail(long_read_stalled());
  if (snapshot_ == nullptr) return;

  if (const base::Status pinned = snapshot_->status(); !pinned)
    return fail(pinned.error().code == base::Code::overloaded ? long_read_outgrown("disk space") : long_read_interrupted());
  const Machine& machine = reads_.machine_;
  // The count includes the copies that later reads have caused.
  const std::uint64_t kept_bytes = std::min(machine.tables().unshared_bytes() - unshared_before_, frozen_bytes_);
  if (kept_bytes > machine.state().limits().long_key_bytes_max) fail(long_read_outgrown("memory"));
}

// The store may close, or the process may lack descriptors.
void LongLane::fail_for(const base::Error& error) {
  fail(long_read_interrupted());
  if (error.code != base::Code::unavailable && error.code != base::Code::overloaded) reads_.context_.failure.on_read_failed(error);
}

void LongLane::finished(const base::Status& done) {
  ASSERT(stage_ == Stage::working);
  stage_ = Stage::resting;
  status_ = done;
  LongRunner::Batch made = runner_.take_batch();
  if (done && read_ != nullptr) take_batch(std::move(made));
  reads_.wake();
}

void LongLane::take_batch(LongRunner::Batch made) {
  LongRead& read = *read_;
  reads_.machine_.handlers().reports().report(made.effects.lines, made.effects.samples);
  if (made.is_last) drop_state();
  if (made.answers.empty()) return;

  // No row of this state will change, so the read must begin anew to see a complete index.
  if (made.answers.back().is(Answer::Kind::wait)) {
    if (read.has_popped_) return fail(long_stream_broken());
    forget_read();
    read.retry_at_ = reads_.now() + reads_.context_.config.election_timeout / 2;
    return reads_.postponed_.push_back(read);
  }
  read.answers_ = std::move(made.answers);
  read.active_at_ = reads_.now();
  read.on_ready_();
}

// A store that is closed has no one to wait for a job.
void LongLane::drop_state() {
  snapshot_.reset();
  std::shared_ptr<FrozenState> state = runner_.end();
  if (state != nullptr && !reads_.context_.is_stopping) reads_.machine_.off_loop().free(std::move(state));
}

// --- all reads ----------------------------------------------------------------------------------------

void LongReads::wake(base::Duration delay) {
  if (context_.is_stopping || context_.is_stopped || (timer_.is_armed() && armed_for_ <= now() + delay)) return;
  armed_for_ = now() + delay;
  context_.world.clock.arm(timer_, armed_for_);
}

LongLane* LongReads::find_idle_lane() {
  const auto idle = std::ranges::find_if(lanes_, &LongLane::is_idle);
  if (idle != lanes_.end()) return &*idle;
  ASSERT(make_service_ != nullptr);
  return lanes_.size() < machine_.state().limits().long_reads_max ? &lanes_.emplace_back(*this, lanes_.size() + 1) : nullptr;
}

void LongReads::advance() {
  while (!postponed_.is_empty() && postponed_.front().retry_at_ <= now()) queue_.push_back(postponed_.pop_front());
  while (LongLane* const lane = queue_.is_empty() ? nullptr : find_idle_lane()) lane->begin(queue_.pop_front());

  const auto is_any_preparing = [this] { return std::ranges::any_of(lanes_, &LongLane::is_preparing); };
  for (LongLane& lane : lanes_) {
    if (context_.is_stopped) return;
    lane.advance(!queue_.is_empty());
  }
  // An old snapshot can keep the store from giving a new one.
  if (is_any_preparing() && !machine_.is_within_entry() && !machine_.backend().may_take_present_rows()) {
    for (LongLane& lane : lanes_) lane.advance(true);
  }
  machine_.store().tables().keep_index_exact(is_any_preparing());

  if (!queue_.is_empty() && running_count() < lanes_.size()) wake();
  else if (running_count() > 0 || !postponed_.is_empty()) wake(context_.config.heartbeat_interval);
}

void LongReads::stop() {
  ASSERT(context_.is_stopping);
  timer_.disarm();
  const rpc::Status stopped = status_of(node::ErrorId::stopped);
  queue_.take_all(postponed_);
  while (!queue_.is_empty()) queue_.front().fail(Answer::error(stopped));
  for (LongLane& lane : lanes_) lane.fail(stopped);
}

bool LongReads::has_room() const {
  return queue_.is_empty() && postponed_.is_empty() && running_count() < machine_.state().limits().long_reads_max;
}

std::size_t LongReads::running_count() const {
  return lanes_.size() - static_cast<std::size_t>(std::ranges::count_if(lanes_, &LongLane::is_idle));
}

}  // namespace service

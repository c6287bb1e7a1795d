#include "core/node/maintenance/store_reading.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"

namespace node::inline lockstep_internal {

namespace {
constexpr std::size_t kReaderBytes = 3U << 20U;  // a SQLite connection, its page cache, and one job's output
}  // namespace

StoreReading::~StoreReading() { reader_pool_.memory.change(io::MemoryUse::building, counted_bytes_, 0); }

void StoreReading::begin_reading(unsigned times) {
  ASSERT(stage_ == Stage::idle);
  times_ = times;
  if (reader_pool_.readers == context_.tuning.store_readers_max) return on_unreadable(to_status(ErrorId::request_too_many_requests));
  ++reader_pool_.readers;
  stage_ = Stage::waiting;
  reader_pool_.memory.change(io::MemoryUse::building, counted_bytes_, kReaderBytes);
  if (!context_.machine.wait_for_commit(*this)) take_row_snapshot();
}

void StoreReading::take_row_snapshot() {
  ASSERT(stage_ == Stage::waiting);
  if (context_.is_stopped) return on_unreadable(to_status(ErrorId::stopped));
  base::Result<std::unique_ptr<sqlite::RowSnapshot>> rows = context_.machine.take_rows(times_);
  if (!rows) return refuse(rows.error());
  rows_ = std::move(*rows);
  stage_ = Stage::resting;
  on_moment(rows_->applied());
}

void StoreReading::work_on() {
  ASSERT(stage_ == Stage::resting);
  if (context_.is_stopping) return on_unreadable(to_status(ErrorId::stopped));
  if (const base::Status begun = rows_->submit(*this); !begun) return refuse(begun.error());
  stage_ = Stage::working;
}

void StoreReading::finished(const base::Status& done) {
  if (stage_ == Stage::leaving) return release();
  ASSERT(stage_ == Stage::working);
  stage_ = Stage::resting;
  reader_pool_.memory.change(io::MemoryUse::building, counted_bytes_, kReaderBytes + held_bytes());
  if (!done) return refuse(done.error());
  on_worked();
}

void StoreReading::refuse(const base::Error& error) {
  const auto text = [&](std::string_view what) { return "etcdserver: " + std::string(what) + ": " + error.detail; };
  switch (error.code) {
    case base::Code::unavailable:  // the store is closing, or a snapshot is about to replace it
      if (context_.is_stopped) return on_unreadable(to_status(ErrorId::stopped));
      context_.world.observer.reached(base::Mark::store_reading_interrupted);
      return on_unreadable({rpc::StatusCode::unavailable, "etcdserver: this member is installing a snapshot from the leader; try again"});
    case base::Code::overloaded: return on_unreadable({rpc::StatusCode::unavailable, text("cannot continue reading the store")});
    case base::Code::invalid: return on_unreadable({rpc::StatusCode::failed_precondition, text("cannot back up the store")});
    case base::Code::io:
    case base::Code::no_space:
    case base::Code::not_found:
    case base::Code::damaged:
    case base::Code::not_leader:
    case base::Code::outcome_unknown: break;
  }
  ReadFailure& failure = context_.failure;
  on_unreadable({rpc::StatusCode::unavailable, text("the store cannot be read")});
  failure.on_read_failed(error);
}

void StoreReading::end_reading() {
  if (stage_ == Stage::leaving) return;
  if (stage_ == Stage::working) {
    context_.world.observer.reached(base::Mark::store_reading_cancelled);
    stage_ = Stage::leaving;
    return;
  }
  release();
}

void StoreReading::release() {
  CommitWait::unlink();
  rows_.reset();
  reader_pool_.memory.change(io::MemoryUse::building, counted_bytes_, 0);
  if (std::exchange(stage_, Stage::idle) != Stage::idle) --reader_pool_.readers;
  on_idle();
}

}  // namespace node

#include "core/node/lineage/record_writer.h"

#include <chrono>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/mark.h"

namespace node::inline lockstep_internal {

namespace {
constexpr base::Duration kLineageRetryInterval = std::chrono::milliseconds(200);
}  // namespace

void LineageWriter::write(const LineageRecord& record) {
  ASSERT(record.stage >= wanted_.stage);
  if (record == wanted_ || is_stopped_) return;
  wanted_ = record;
  if (!is_writing_) on_timer();
}

void LineageWriter::stop() {
  is_stopped_ = true;
  world_.clock.disarm(*this);
}

bool LineageWriter::wait(io::Completion& done) {
  ASSERT(is_stopped_);
  if (is_writing_) waiting_ = &done;
  return is_writing_;
}

void LineageWriter::on_timer() {
  ASSERT(!is_writing_);
  world_.clock.disarm(*this);
  if (queue_ == nullptr) queue_ = world_.workers.open_queue("lineage");
  is_writing_ = true;
  written_ = wanted_;
  queue_->submit(*this);
}

void LineageWriter::run() { status_ = write_lineage(world_.disk, written_); }

void LineageWriter::finished() {
  is_writing_ = false;
  if (waiting_ != nullptr) return waiting_->complete({});
  if (is_stopped_) return;
  const bool had_failed = std::exchange(has_failed_, !status_);
  if (has_failed_ && !had_failed) {
    world_.observer.reached(base::Mark::lineage_write_failed);
    world_.observer.log(io::Level::warn, "failed to record the lineage in the data directory; retrying",
                        {{"error", std::string_view(status_.error().detail)}});
  }
  if (!has_failed_) durable_ = written_;
  if (written_ != wanted_) {
    world_.observer.reached(base::Mark::lineage_record_outdated);
    on_timer();
  } else if (has_failed_) {
    world_.clock.arm(*this, world_.clock.now() + kLineageRetryInterval);
  }
  on_attempt_();
}

}  // namespace node

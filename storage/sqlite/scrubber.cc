#include "storage/sqlite/scrubber.h"

#include <algorithm>

#include "core/base/assert.h"

namespace sqlite::inline lockstep_internal {

void Scrubber::start() {
  ASSERT(stage_ == Stage::off);
  if (options_.scrub_bytes > 0) wait(options_.scrub_delay);
}

void Scrubber::stop() {
  stage_ = Stage::off;
  has_suspect_ = false;
  timer_.disarm();
}

void Scrubber::wait(base::Duration delay) {
  stage_ = Stage::waiting;
  clock_.arm(timer_, clock_.now() + delay);
}

void Scrubber::on_timer() {
  ASSERT(stage_ == Stage::waiting);
  stage_ = Stage::due;
  on_due_();
}

void Scrubber::on_checkpoint(bool is_complete, bool has_shortage) { is_file_whole_ = is_complete || (is_file_whole_ && !has_shortage); }

bool Scrubber::is_ready(bool is_wal_copied) const { return stage_ == Stage::due && (has_suspect_ ? is_wal_copied : is_file_whole_); }

io::Job& Scrubber::begin_slice(Store& store, Writer& writer) {
  ASSERT(stage_ == Stage::due);
  stage_ = Stage::running;
  job_.prepare(store, writer, has_suspect_ ? 1 : std::max<std::uint64_t>(options_.scrub_bytes / kPageBytes, 1));
  return job_;
}

Scrubber::Verdict Scrubber::end_slice(bool is_wal_copied) {
  // A disk that cannot read a place may be able to a moment later.
  constexpr int kScrubFailuresMax = 3;
  ASSERT(stage_ == Stage::running);
  const base::Status& result = job_.status();
  has_suspect_ = !result && result.error().code == base::Code::damaged;
  if (result) failure_count_ = 0;
  if (!result && !has_suspect_) ++failure_count_;

  if (has_suspect_ ? is_wal_copied : failure_count_ == kScrubFailuresMax) {
    stop();
    return Verdict::failed;
  }
  if (has_suspect_) {
    stage_ = Stage::due;
    return Verdict::suspect;
  }
  wait(result && job_.is_at_end() ? options_.scrub_rest : options_.scrub_delay);
  return Verdict::none;
}

void Scrubber::check_invariants() const {
  ASSERT(timer_.is_armed() == (stage_ == Stage::waiting));
  if (has_suspect_) ASSERT(stage_ == Stage::due || stage_ == Stage::running);
}

}  // namespace sqlite

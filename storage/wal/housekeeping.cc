#include "storage/wal/housekeeping.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "io/results.h"

namespace wal::inline lockstep_internal {
namespace {
constexpr std::size_t kSparesMax = 2;
constexpr std::uint64_t kTightSegments = 8;  // a disk with room for fewer is nearly full
}  // namespace

Housekeeping::Housekeeping(const io::World& world, const Options& options, const Identity& identity,
                           HousekeepingListener& listener)
    : observer_(world.observer),
      disk_(world.disk),
      random_(world.random),
      listener_(listener),
      options_(options),
      identity_(identity),
      preparing_(*this),
      retiring_(*this),
      queue_(world.workers.open_queue("wal-prepare")) {}

void Housekeeping::prepare(SegmentNumber number, std::uint64_t bytes) {
  ASSERT(!preparing_.is_running);
  ASSERT(!prepared_ || prepared_->header.number == number);
  prepared_.reset();
  preparing_.is_running = true;
  preparing_.number = number;
  preparing_.bytes = bytes;
  preparing_.recycled.reset();
  if (bytes == segment_bytes_for(options_, 0) && !spares_.empty()) {
    observer_.reached(base::Mark::log_segment_recycled);
    preparing_.recycled = spares_.back();
    spares_.pop_back();
  }
  queue_->submit(preparing_);
}

void Housekeeping::PrepareJob::run() {
  const SegmentHeader header = new_header(owner.random_, owner.identity_, number, bytes);
  const base::Status status = make_segment(owner.disk_, owner.options_.directory, header, {}, recycled);
  if (status) {
    made = open_segment(owner.disk_, owner.options_.directory, header);
  } else {
    made = base::fail(status.error());
  }
  free_bytes = owner.disk_.free_bytes().value_or(0);
}

void Housekeeping::PrepareJob::visit_results(io::ResultVisitor& visitor) { visitor.visit(free_bytes); }

void Housekeeping::on_prepare_finished() {
  ASSERT(preparing_.is_running);
  preparing_.is_running = false;
  free_bytes_ = preparing_.free_bytes;
  if (!preparing_.made) return listener_.on_prepared(base::fail(preparing_.made.error()));
  prepared_ = std::move(*preparing_.made);
  listener_.on_prepared({});
}

OpenSegment Housekeeping::take() {
  ASSERT(prepared_.has_value());
  OpenSegment taken = std::move(*prepared_);
  prepared_.reset();
  return taken;
}

void Housekeeping::retire(const std::vector<ClosedSegment>& segments) {
  to_retire_.insert(to_retire_.end(), segments.begin(), segments.end());
  if (!retiring_.is_running && !to_retire_.empty()) submit_retire();
}

void Housekeeping::set_aside(const std::vector<ClosedSegment>& segments) {
  to_set_aside_.insert(to_set_aside_.end(), segments.begin(), segments.end());
  if (!retiring_.is_running && !to_set_aside_.empty()) submit_retire();
}

void Housekeeping::submit_retire() {
  retiring_.is_running = true;
  retiring_.to_set_aside.clear();
  retiring_.to_spare.clear();
  retiring_.to_remove.clear();
  retiring_.spare_count = spares_.size();
  const auto end = to_retire_.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(to_retire_.size(), options_.retired_per_job));
  for (const ClosedSegment& segment : std::span(to_retire_.begin(), end)) {
    const bool has_room = spares_.size() + retiring_.to_spare.size() < kSparesMax;
    const bool fits = segment.bytes == segment_bytes_for(options_, 0);
    (has_room && fits ? retiring_.to_spare : retiring_.to_remove).push_back(segment.number);
  }
  to_retire_.erase(to_retire_.begin(), end);
  for (const ClosedSegment& segment : to_set_aside_) retiring_.to_set_aside.push_back(segment.number);
  to_set_aside_.clear();
  queue_->submit(retiring_);
}

// One that was set aside is called so already.
base::Status Housekeeping::RetireJob::call_spare(SegmentNumber segment) const {
  const std::string& directory = owner.options_.directory;
  const std::string spare = path_of(directory, {FileKind::spare, segment});
  const base::Result<bool> is_aside = owner.disk_.exists(spare);
  if (!is_aside) return base::fail(is_aside.error());
  return *is_aside ? base::Status() : owner.disk_.rename(segment_path(directory, segment), spare);
}

base::Status Housekeeping::RetireJob::remove(SegmentNumber segment) const {
  const std::string& directory = owner.options_.directory;
  const base::Status removed = owner.disk_.remove(path_of(directory, {FileKind::spare, segment}));
  if (removed || removed.error().code != base::Code::not_found) return removed;
  const base::Status other = owner.disk_.remove(segment_path(directory, segment));
  return other || other.error().code != base::Code::not_found ? other : base::Status();  // a damaged one may be missing
}

void Housekeeping::RetireJob::run() {
  status = {};
  for (const SegmentNumber segment : to_set_aside) {
    status = call_spare(segment);
    // On a full disk it keeps its name: a start may have to read it once more.
    if (!status && status.error().code != base::Code::no_space) return;
  }
  // On a disk that is nearly full one is enough for the log, and on a full one the store has a better use for its room.
  const base::Result<std::uint64_t> free = owner.disk_.free_bytes();
  const std::uint64_t free_segments = free ? *free / segment_bytes_for(owner.options_, 0) : kTightSegments;
  const std::size_t wanted = free_segments >= kTightSegments ? kSparesMax : free_segments > 0 ? 1 : 0;
  while (!to_spare.empty() && spare_count + to_spare.size() > wanted) {
    to_remove.push_back(to_spare.back());
    to_spare.pop_back();
  }
  for (auto segment = to_spare.begin(); segment != to_spare.end();) {
    status = call_spare(*segment);
    if (status) {
      ++segment;
    } else if (status.error().code == base::Code::no_space) {
      owner.observer_.reached(base::Mark::log_spare_given_up);
      // A directory that cannot grow is no reason to stop: the space is wanted elsewhere.
      to_remove.push_back(*segment);
      segment = to_spare.erase(segment);
    } else {
      return;
    }
  }
  for (const SegmentNumber segment : to_remove) {
    status = remove(segment);
    if (!status) return;
  }
  // Before a spare is written to: a crash must not bring back the old name with a new header in the file.
  status = owner.disk_.sync_directory(owner.options_.directory);
  free_bytes = owner.disk_.free_bytes().value_or(0);
}

void Housekeeping::RetireJob::visit_results(io::ResultVisitor& visitor) {
  visitor.visit(status);
  visitor.visit(free_bytes);
}

void Housekeeping::on_retire_finished() {
  ASSERT(retiring_.is_running);
  retiring_.is_running = false;
  if (retiring_.status) {
    spares_.insert(spares_.end(), retiring_.to_spare.begin(), retiring_.to_spare.end());
    free_bytes_ = retiring_.free_bytes;
    if (!to_retire_.empty() || !to_set_aside_.empty()) submit_retire();
  }
  listener_.on_retired(retiring_.status);
}

}  // namespace wal

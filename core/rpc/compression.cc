#include "core/rpc/compression.h"

#include <algorithm>
#include <utility>

#include "core/base/release.h"

namespace rpc::inline lockstep_internal {

CompressionJob::CompressionJob(Compression& compression, CompressionListener& listener, std::vector<std::string> parts,
                               std::size_t size_max)
    : compression_(compression), listener_(listener), parts_(std::move(parts)), size_max_(size_max) {
  for (const std::string& part : parts_) size_ += part.size();
}

CompressionJob::~CompressionJob() { compression_.forget(*this); }

void Compression::forget(const CompressionJob& job) {
  if (begun_decompressing_ == &job) begun_decompressing_ = nullptr;
  if (begun_compressing_ == &job) begun_compressing_ = nullptr;
}

// --- requests ---

Gunzip::Outcome Compression::unpack(std::string_view packed, std::size_t size_max, CompressionListener& listener,
                                    std::unique_ptr<CompressionJob>& job) {
  schedule_next_turn();
  bool has_begun = false;
  if (decompressing_.is_empty() && unpack_work_ > 0) {
    unpack_work_ -= std::min(unpack_work_, kMessageWork);
    gunzip_.begin(size_max);
    const Gunzip::Outcome outcome = gunzip_.run(packed, unpack_work_);
    if (outcome != Gunzip::Outcome::more) return outcome;
    has_begun = true;
  }
  job = std::make_unique<CompressionJob>(*this, listener, std::vector<std::string>{std::string(packed)}, size_max);
  if (has_begun) begun_decompressing_ = job.get();
  decompressing_.push_back(*job);
  return Gunzip::Outcome::more;
}

void Compression::unpack_some() {
  while (!decompressing_.is_empty() && unpack_work_ > 0) {
    CompressionJob& job = decompressing_.front();
    if (begun_decompressing_ != &job) {
      unpack_work_ -= std::min(unpack_work_, kMessageWork);
      gunzip_.begin(job.size_max_);
      begun_decompressing_ = &job;
    }
    const std::string& packed = job.parts_.front();
    std::string_view rest = std::string_view(packed).substr(job.taken_);
    const Gunzip::Outcome outcome = gunzip_.run(rest, unpack_work_);
    job.taken_ = packed.size() - rest.size();
    if (outcome == Gunzip::Outcome::more) return;
    begun_decompressing_ = nullptr;
    job.unlink();
    job.listener_.on_unpacked(outcome, gunzip_.message());
  }
}

// --- responses ---

std::optional<std::string_view> Compression::pack(std::initializer_list<std::string_view> parts) {
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  if (size == 0 || size + kMessageWork > pack_work_) return std::nullopt;
  schedule_next_turn();
  pack_work_ -= size + kMessageWork;
  gzip_.pack(parts);
  record_length(gzip_.packed());
  return gzip_.packed();
}

// Placeholders compress to a different length than the values that they replace. No client reads the output of a replay.
void Compression::record_length(std::string& packed) { packed.resize(replay_hook_.number(packed.size())); }

std::unique_ptr<CompressionJob> Compression::pack_large(std::vector<std::string> parts, CompressionListener& listener) {
  schedule_next_turn();
  auto job = std::make_unique<CompressionJob>(*this, listener, std::move(parts), 0);
  compression_.push_back(*job);
  return job;
}

void Compression::pack_some() {
  std::size_t work = limits_.bytes_per_turn;
  while (!compression_.is_empty() && work > 0) {
    CompressionJob& job = compression_.front();
    if (begun_compressing_ != &job) {
      large_gzip_.begin();
      begun_compressing_ = &job;
    }
    while (work > 0 && job.next_part_ < job.parts_.size()) {
      std::string& part = job.parts_[job.next_part_];
      std::string_view rest = std::string_view(part).substr(job.taken_);
      large_gzip_.run(rest, work);
      job.taken_ = part.size() - rest.size();
      if (!rest.empty()) break;
      base::release(part);
      ++job.next_part_;
      job.taken_ = 0;
    }
    const bool is_done = job.next_part_ == job.parts_.size();
    if (is_done) large_gzip_.end();
    record_length(large_gzip_.packed());
    if (is_done || large_gzip_.packed().size() >= limits_.part_bytes) job.packed_.push_back(std::exchange(large_gzip_.packed(), {}));
    if (!is_done) return;
    begun_compressing_ = nullptr;
    job.unlink();
    job.listener_.on_packed(std::move(job.packed_));
  }
}

// --- turns ---

void Compression::on_end_of_turn() {
  is_next_turn_asked_ = false;
  unpack_work_ = 2 * limits_.bytes_per_turn;
  pack_work_ = limits_.bytes_per_turn;
  unpack_some();
  pack_some();
  if (decompressing_.is_empty()) gunzip_.clear();
  if (!decompressing_.is_empty() || !compression_.is_empty()) schedule_next_turn();
}

// The next turn renews the allowance, whether or not a job is waiting.
void Compression::schedule_next_turn() {
  if (std::exchange(is_next_turn_asked_, true)) return;
  loop_.on_next_turn(hook_);
}

}  // namespace rpc

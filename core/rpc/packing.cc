#include "core/rpc/packing.h"

#include <algorithm>
#include <utility>

#include "core/base/release.h"

namespace rpc {

PackingJob::PackingJob(Packing& packing, PackingListener& listener, std::vector<std::string> parts, std::size_t size_max)
    : packing_(packing), listener_(listener), parts_(std::move(parts)), size_max_(size_max) {
  for (const std::string& part : parts_) size_ += part.size();
}

PackingJob::~PackingJob() { packing_.forget(*this); }

void Packing::forget(const PackingJob& job) {
  if (begun_unpacking_ == &job) begun_unpacking_ = nullptr;
  if (begun_packing_ == &job) begun_packing_ = nullptr;
}

// --- requests ---

Gunzip::Outcome Packing::unpack(std::string_view packed, std::size_t size_max, PackingListener& listener,
                                std::unique_ptr<PackingJob>& job) {
  ask_next_turn();
  bool has_begun = false;
  if (unpacking_.is_empty() && unpack_work_ > 0) {
    unpack_work_ -= std::min(unpack_work_, kMessageWork);
    gunzip_.begin(size_max);
    const Gunzip::Outcome outcome = gunzip_.run(packed, unpack_work_);
    if (outcome != Gunzip::Outcome::more) return outcome;
    has_begun = true;
  }
  job = std::make_unique<PackingJob>(*this, listener, std::vector<std::string>{std::string(packed)}, size_max);
  if (has_begun) begun_unpacking_ = job.get();
  unpacking_.push_back(*job);
  return Gunzip::Outcome::more;
}

void Packing::unpack_some() {
  while (!unpacking_.is_empty() && unpack_work_ > 0) {
    PackingJob& job = unpacking_.front();
    if (begun_unpacking_ != &job) {
      unpack_work_ -= std::min(unpack_work_, kMessageWork);
      gunzip_.begin(job.size_max_);
      begun_unpacking_ = &job;
    }
    const std::string& packed = job.parts_.front();
    std::string_view rest = std::string_view(packed).substr(job.taken_);
    const Gunzip::Outcome outcome = gunzip_.run(rest, unpack_work_);
    job.taken_ = packed.size() - rest.size();
    if (outcome == Gunzip::Outcome::more) return;
    begun_unpacking_ = nullptr;
    job.unlink();
    job.listener_.on_unpacked(outcome, gunzip_.message());
  }
}

// --- answers ---

std::optional<std::string_view> Packing::pack(std::initializer_list<std::string_view> parts) {
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  if (size == 0 || size + kMessageWork > pack_work_) return std::nullopt;
  ask_next_turn();
  pack_work_ -= size + kMessageWork;
  gzip_.pack(parts);
  witness_length(gzip_.packed());
  return gzip_.packed();
}

// Fillers pack to another length than the values that they stand for. No client reads what a replay writes.
void Packing::witness_length(std::string& packed) { packed.resize(witness_.number(packed.size())); }

std::unique_ptr<PackingJob> Packing::pack_large(std::vector<std::string> parts, PackingListener& listener) {
  ask_next_turn();
  auto job = std::make_unique<PackingJob>(*this, listener, std::move(parts), 0);
  packing_.push_back(*job);
  return job;
}

void Packing::pack_some() {
  std::size_t work = kPackLargeWork;
  while (!packing_.is_empty() && work > 0) {
    PackingJob& job = packing_.front();
    if (begun_packing_ != &job) {
      large_gzip_.begin();
      begun_packing_ = &job;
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
    witness_length(large_gzip_.packed());
    if (is_done || large_gzip_.packed().size() >= kPartBytes) job.packed_.push_back(std::exchange(large_gzip_.packed(), {}));
    if (!is_done) return;
    begun_packing_ = nullptr;
    job.unlink();
    job.listener_.on_packed(std::move(job.packed_));
  }
}

// --- turns ---

void Packing::on_end_of_turn() {
  is_next_turn_asked_ = false;
  unpack_work_ = kUnpackWork;
  pack_work_ = kPackWork;
  unpack_some();
  pack_some();
  if (unpacking_.is_empty()) gunzip_.clear();
  if (!unpacking_.is_empty() || !packing_.is_empty()) ask_next_turn();
}

// There is new work to spend then, whether anybody waits or not.
void Packing::ask_next_turn() {
  if (std::exchange(is_next_turn_asked_, true)) return;
  loop_.on_next_turn(*this);
}

}  // namespace rpc

#include "io/memory_ledger.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace io::inline lockstep_internal {

namespace {

constexpr std::uint64_t kStreamBytesMax = 64U << 10U;  // the limit for unread output, once half of the limit is in use
constexpr std::uint64_t kStreamsMany = 1024;           // this many streams together can use half of the remaining memory
constexpr std::uint64_t kConnectionBytesMin = 64U << 10U;
constexpr std::uint64_t kConnectionsMany = 8;  // the same for connections
constexpr std::size_t kSmallRequestBytes = 16U << 10U;
constexpr int kStreamsPerTurn = 64;

}  // namespace

std::string_view to_text(MemoryUse use) {
  switch (use) {
    case MemoryUse::building: return "building";
    case MemoryUse::answers: return "answers";
    case MemoryUse::streams: return "streams";
    case MemoryUse::output: return "output";
    case MemoryUse::requests: return "requests";
  }
  ASSERT(false && "a use outside the enumeration");
  return {};
}

void MemoryLedger::set_bound(std::uint64_t bytes) {
  bound_ = bytes;
  schedule_waiters();
}

std::uint64_t MemoryLedger::held() const { return large() + others(); }

std::uint64_t MemoryLedger::counted() const { return std::min(large(), bound_ / 2) + others(); }

// Other uses reduce the share of large responses, but never to zero.
bool MemoryLedger::has_memory_for_responses() const {
  const std::uint64_t half = bound_ / 2;
  return large() < std::max(half - std::min(half, others()), bound_ / 8);
}

bool MemoryLedger::has_room_for_request(std::size_t own, std::size_t bytes) const {
  ASSERT(own <= held(MemoryUse::requests));
  return !is_full_beside(own) && (bytes <= kSmallRequestBytes || held(MemoryUse::requests) - own < bound_ / 2);
}

void MemoryLedger::take(MemoryUse use, std::size_t bytes) {
  of(use) += bytes;
  const std::uint64_t all = held();
  if (all > bound_) exceeded_ = std::max(exceeded_, all - bound_);
}

void MemoryLedger::give_back(MemoryUse use, std::size_t bytes) {
  ASSERT(bytes <= held(use));
  of(use) -= bytes;
  if (has_waiting_answer() || has_waiting_stream()) schedule_waiters();
}

void MemoryLedger::change(MemoryUse use, std::size_t& held, std::size_t bytes) {
  if (bytes > held) take(use, bytes - held);
  if (bytes < held) give_back(use, held - bytes);
  held = bytes;
}

// --- waiters ----------------------------------------------------------------------------------------

// Responses that have started take priority over new ones.
bool MemoryLedger::may_build(MemoryWaiter& answer, std::size_t bytes) {
  ASSERT(!answer.is_linked());
  const bool has_begun = answer.built_ > 0;
  change(MemoryUse::building, answer.built_, bytes);
  const bool is_called = std::exchange(answer.is_called_, false);
  if (beyond_ == &answer) return true;
  const bool is_next = is_called || !has_waiting_answer();
  if (has_memory_for_responses() && (is_next || has_begun)) return true;
  if (may_exceed_limit() && is_next) {
    beyond_ = &answer;
    return true;
  }
  note_given_way();
  waiting_answers_.push_back(answer);
  schedule_waiters();
  return false;
}

void MemoryLedger::end_building(MemoryWaiter& answer) {
  answer.unlink();
  answer.is_called_ = false;
  if (beyond_ == &answer) beyond_ = nullptr;
  change(MemoryUse::building, answer.built_, 0);
  schedule_waiters();
}

std::size_t MemoryLedger::stream_bytes_max() const {
  const std::uint64_t counts = counted();
  if (!is_tight()) return SIZE_MAX;
  const std::uint64_t end = bound_ - bound_ / 4;
  return counts < end ? static_cast<std::size_t>(std::min(kStreamBytesMax, (end - counts) / kStreamsMany + 1)) : 0;
}

bool MemoryLedger::admits_to_stream(std::size_t unread_bytes) {
  if (unread_bytes < stream_bytes_max()) return true;
  note_given_way();
  return false;
}

std::size_t MemoryLedger::connection_bytes_max() const {
  const std::uint64_t left = bound_ - std::min(bound_, counted());
  return static_cast<std::size_t>(std::max(kConnectionBytesMin, left / kConnectionsMany));
}

void MemoryLedger::schedule_waiters() {
  const bool is_answer_due = has_waiting_answer() && (has_memory_for_responses() || may_exceed_limit());
  const bool is_stream_due = has_waiting_stream() && stream_bytes_max() > 0;
  if (is_asked_ || (!is_answer_due && !is_stream_due)) return;
  is_asked_ = true;
  loop_.on_next_turn(hook_);
}

void MemoryLedger::on_end_of_turn() {
  is_asked_ = false;
  if (has_waiting_answer() && (has_memory_for_responses() || may_exceed_limit())) {
    MemoryWaiter& next = waiting_answers_.pop_front();
    if (!has_memory_for_responses()) beyond_ = &next;
    next.is_called_ = true;
    next.on_memory();
  }
  for (int count = 0; count < kStreamsPerTurn && has_waiting_stream() && stream_bytes_max() > 0; ++count)
    waiting_streams_.pop_front().on_memory();
  schedule_waiters();
}

}  // namespace io

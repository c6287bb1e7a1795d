#include "io/recording/log.h"

#include "core/base/assert.h"
#include "core/base/hash.h"

namespace io::recording::inline lockstep_internal {

namespace {

std::string words_of(Entry entry, std::uint64_t object, std::uint64_t asked) {
  const std::string what(to_text(entry));
  const std::string first = std::to_string(object);
  const std::string second = std::to_string(asked);
  if (entry == Entry::write) return what + " (" + second + " bytes to stream " + first + ")";
  const bool is_of_file = entry == Entry::page_read || entry == Entry::page_write || entry == Entry::log_write;
  if (is_of_file) return what + " (" + second + " bytes at " + first + ")";
  return is_input(entry) || (object == 0 && asked == 0) ? what : what + " (" + first + ", " + second + ")";
}

}  // namespace

std::uint32_t Log::hash_of(std::string_view content) { return static_cast<std::uint32_t>(base::hash64(content)) | 1U; }

void Log::run_on(Strand& strand, const std::function<void()>& job) {
  ASSERT(job_strand() == nullptr);
  job_strand() = &strand;
  record_call({Entry::job});
  job();
  record_call({Entry::job_over});
  hand_over();
  job_strand() = nullptr;
}

// Sections.

void Log::enter_section() {
  if (++strand().depth == 1) step_in();
}

void Log::leave_section() {
  if (--strand().depth == 0) step_out();
}

void Log::step_in() {
  Strand& own = strand();
  if (own.depth == 0 || own.is_over) return;
  if (!is_playing()) sink_->enter_section();
  own.has_lock = !is_playing();
  record_call({Entry::section});
}

void Log::step_out() {
  hand_over_if_many();
  if (!std::exchange(strand().has_lock, false)) return;
  hand_over();  // under the lock, so that chunks are stored in the order of the sections
  sink_->leave_section();
}

// Recording.

void Log::hand_over() {
  Strand& own = strand();
  const Chunk chunk{own.id, own.buffer.bytes()};
  own.buffer.clear();  // first, or a signal handler could hand the same records over again
  if (chunk.records.empty() || own.is_over || sink_->append(chunk)) return;
  own.is_over = true;
  own.keeps_content = false;
}

void Log::end() {
  loop_.buffer.add({Entry::end});
  hand_over();
  loop_.is_over = true;
}

void Log::give_up(std::string_view why) {
  sink_->give_up(why);
  hand_over();
}

// Replay.

std::optional<Record> Log::take() {
  while (!is_played_) {
    if (rest_.records.empty()) {
      if (const std::optional<Chunk> next = source_->next()) rest_ = *next;
      else finish();
    } else if (rest_.strand != strand().id) {
      let_other_strand_run();
    } else if (const std::optional<Record> record = take_record(rest_.records)) {
      return record;
    } else {
      differ("the recording has a malformed record");
    }
  }
  return std::nullopt;
}

void Log::let_other_strand_run() {
  if (job_strand() != nullptr) {
    if (stacks_ == nullptr) return differ("a job is still running; in the recording it has ended");
    return stacks_->suspend();
  }
  const std::uint64_t other = rest_.strand;
  if (stacks_ != nullptr && stacks_->resume(other)) return;
  if (!start_job || !start_job(other)) differ("the recording has a job that the member did not submit");
}

std::optional<Response> Log::expect(const Request& question) {
  const std::optional<Record> record = take();
  if (!record) return std::nullopt;
  const bool has_shape = record->entry == question.entry && record->object == question.object && record->asked == question.asked;
  if (has_shape && (record->content == 0 || record->content == hash_of(question.content))) return Response{record->number, record->bytes};
  // The hash shows whether two replays also differ from each other.
  const std::string recorded = has_shape ? "different bytes; the replayed bytes have hash " + std::to_string(hash_of(question.content))
                                         : words_of(record->entry, record->object, record->asked);
  differ("the member " + words_of(question.entry, question.object, question.asked) + "; in the recording: " + recorded);
  return std::nullopt;
}

std::optional<Record> Log::next_input() {
  const std::optional<Record> record = take();
  if (!record) return std::nullopt;
  if (!is_input(record->entry)) differ("the member is idle; in the recording: " + words_of(record->entry, record->object, record->asked));
  if (record->entry == Entry::end) finish();
  if (is_played_) return std::nullopt;
  ++input_count_;
  if (record->entry == Entry::turn) ++turn_;
  return record;
}

void Log::differ(const std::string& how) {
  if (is_played_) return;
  difference_ = "turn " + std::to_string(turn_) + ": " + how;
  finish();
}

void Log::finish() {
  is_played_ = true;
  if (on_over) on_over();
}

}  // namespace io::recording

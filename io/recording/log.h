// io/recording/log.h: writes or replays one recording.
//
// Every call by the member goes through exchange(), both when recording and when replaying. Because both use the same code, a recording
// cannot contain anything that the replay does not check.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "io/recording/medium.h"
#include "io/recording/record.h"
#include "io/recording/response_codec.h"

namespace io::recording::inline lockstep_internal {

// The records of the loop, or of one queue (medium.h). One thread uses it at a time.
struct Strand {
  std::uint64_t id = kLoopStrand;
  bool keeps_content = false;  // record hashes of the data that it writes
  bool is_over = false;        // the sink accepts no more
  unsigned depth = 0;          // the nesting depth of ordered sections
  bool has_lock = false;
  RecordBuffer buffer{};  // not yet given to the sink
};

struct Request {
  Entry entry = Entry::end;
  std::uint64_t object = 0;
  std::uint64_t asked = 0;
  std::string_view content{};  // what the member writes
};

struct Response {
  std::uint64_t number = 0;
  std::string_view bytes{};  // during replay: valid until the next record is read
};

class Log {
 public:
  explicit Log(Sink& sink) : sink_(&sink) {}
  // Without `stacks`, the records of each job must be contiguous.
  Log(Source& source, JobStacks* stacks) : source_(&source), stacks_(stacks) {}
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  bool is_playing() const { return sink_ == nullptr; }
  Strand& strand() { return job_strand() != nullptr ? *job_strand() : loop_; }  // returns this thread's strand
  // Runs a job, whose records go to `strand`.
  void run_on(Strand& strand, const std::function<void()>& job);

  // When recording, `ask` produces the response; when replaying, the recording does. Returns nullopt if the replay has ended.
  template <typename Ask>
  [[gnu::always_inline]] std::optional<Response> exchange(const Request& question, const Ask& ask) {
    if (is_playing()) return expect(Request(question));  // a copy, so that the request can stay in registers when recording
    const Response reply = ask();
    Strand& own = strand();
    const std::uint32_t content = !question.content.empty() && own.keeps_content ? hash_of(question.content) : 0;
    own.buffer.add({question.entry, question.object, question.asked, reply.number, reply.bytes, content});
    return reply;
  }
  // Variants for no result, a number, and any type of response_codec.h.
  [[gnu::always_inline]] void record_call(const Request& question) {
    static_cast<void>(exchange(question, [] { return Response(); }));
  }
  template <typename Ask>
  [[gnu::always_inline]] std::uint64_t number(const Request& question, const Ask& ask) {
    return exchange(question, [&] { return Response{static_cast<std::uint64_t>(ask())}; }).value_or(Response()).number;
  }
  template <typename Ask>
  auto answer(const Request& question, const Ask& ask) -> decltype(ask()) {
    using Answer = decltype(ask());
    if (is_playing()) {
      const std::optional<Response> reply = expect(question);
      return reply ? from_bytes<Answer>(reply->bytes) : Dead<Answer>::answer();
    }
    Answer given = ask();
    const std::string bytes = to_bytes(given);
    static_cast<void>(exchange(question, [&] { return Response{0, bytes}; }));
    return given;
  }

  // Ordered sections (io/replay_hook.h). Between step_out() and step_in() the thread is outside all sections, at any nesting depth.
  void enter_section();
  void leave_section();
  void step_out();
  void step_in();

  // These functions are used only while recording.
  void hand_over();  // gives this thread's records to the sink
  void end();        // on the loop
  // Limits the buffer: one job may read the whole store, and one turn may read megabytes.
  void hand_over_if_many() {
    constexpr std::size_t kUnwrittenBytesMax = 64U << 10U;
    if (strand().buffer.bytes().size() > kUnwrittenBytesMax) hand_over();
  }
  void give_up(std::string_view why);

  // During a replay, returns the recorded response to this request.
  std::optional<Response> expect(const Request& question);
  // Returns nullopt if the recording has ended or the member has diverged.
  std::optional<Record> next_input();
  // Ends the replay with a divergence.
  void differ(const std::string& how);
  std::function<bool(std::uint64_t strand)> start_job;  // false: that queue has no pending job
  std::function<void()> on_over;

  std::uint64_t input_count() const { return input_count_; }
  std::uint64_t turn() const { return turn_; }
  // Describes the first divergence from the recording and its turn. Empty if there was none.
  const std::string& difference() const { return difference_; }

 private:
  static Strand*& job_strand() {
    static thread_local Strand* current = nullptr;
    return current;
  }
  static std::uint32_t hash_of(std::string_view content);
  std::optional<Record> take();
  void let_other_strand_run();
  void finish();

  Sink* const sink_ = nullptr;
  Source* const source_ = nullptr;
  JobStacks* const stacks_ = nullptr;
  Strand loop_;
  Chunk rest_;  // the rest of the chunk being replayed
  bool is_played_ = false;
  std::uint64_t input_count_ = 0;
  std::uint64_t turn_ = 0;
  std::string difference_;
};

}  // namespace io::recording

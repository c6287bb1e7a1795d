// io/recording/log.h: one tape, being written or being played.
//
// Whatever a member asks goes through exchange(), in both directions the same code. So a tape cannot say what the playing side does not
// look for.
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

namespace io::recording {

// The records of the loop, or of one queue (medium.h). One thread uses it at a time.
struct Strand {
  std::uint64_t id = kLoopStrand;
  bool keeps_content = false;  // hashes of what it writes go onto the tape
  bool is_over = false;        // the sink takes no more
  unsigned depth = 0;          // of sections
  bool has_lock = false;
  RecordBuffer buffer{};  // not handed over yet
};

struct Request {
  Entry entry = Entry::end;
  std::uint64_t object = 0;
  std::uint64_t asked = 0;
  std::string_view content{};  // what the member writes
};

struct Response {
  std::uint64_t number = 0;
  std::string_view bytes{};  // from a tape: valid until the next record is taken
};

class Log {
 public:
  explicit Log(Sink& sink) : sink_(&sink) {}
  // Without `stacks` each job has to stand on the tape in one piece.
  Log(Source& source, JobStacks* stacks) : source_(&source), stacks_(stacks) {}
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  bool is_playing() const { return sink_ == nullptr; }
  Strand& strand() { return job_strand() != nullptr ? *job_strand() : loop_; }  // of this thread
  // Runs a job, whose records go to `strand`.
  void run_on(Strand& strand, const std::function<void()>& job);

  // While writing `ask` has the reply; while playing the tape does. Nothing: the playback is over.
  template <typename Ask>
  [[gnu::always_inline]] std::optional<Response> exchange(const Request& question, const Ask& ask) {
    if (is_playing()) return expect(Request(question));  // a copy, so that a recording keeps the question in registers
    const Response reply = ask();
    Strand& own = strand();
    const std::uint32_t content = !question.content.empty() && own.keeps_content ? hash_of(question.content) : 0;
    own.buffer.add({question.entry, question.object, question.asked, reply.number, reply.bytes, content});
    return reply;
  }
  // The same for no answer, for a number, and for any type of response_codec.h.
  [[gnu::always_inline]] void say(const Request& question) {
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

  // Sections (io/replay_hook.h). Between step_out() and step_in() the thread is in none, however deep it was.
  void enter_section();
  void leave_section();
  void step_out();
  void step_in();

  // While writing.
  void hand_over();  // the records of this thread
  void end();        // on the loop
  // One job may read the whole store, and one turn megabytes.
  void hand_over_if_many() {
    constexpr std::size_t kUnwrittenBytesMax = 64U << 10U;
    if (strand().buffer.bytes().size() > kUnwrittenBytesMax) hand_over();
  }
  void give_up(std::string_view why);

  // While playing.
  std::optional<Response> expect(const Request& question);
  // Nothing: the tape is over, or the member has done something else.
  std::optional<Record> next_input();
  // Ends the playback with a difference.
  void differ(const std::string& how);
  std::function<bool(std::uint64_t strand)> start_job;  // false: that queue has none waiting
  std::function<void()> on_over;

  std::uint64_t input_count() const { return input_count_; }
  std::uint64_t turn() const { return turn_; }
  // In which the member first did something else than on the tape, in words; empty: in none.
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
  Chunk rest_;  // of the one that is being played
  bool is_played_ = false;
  std::uint64_t input_count_ = 0;
  std::uint64_t turn_ = 0;
  std::string difference_;
};

}  // namespace io::recording

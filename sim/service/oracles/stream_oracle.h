// sim/service/oracles/stream_oracle.h: checks the messages of streams against the committed log, under the name `streams`.
//
//   - The first message is the reference's at some moment after the stream was opened.
//   - Each later message is the reference's at the same or a later moment. A cursor's follows from the position of the one before.
//   - All messages of a long read, and its end, are the reference's at one moment.
//   - A cursor has no gap (stream_check.h), and a live query repeats no message, not even when its client resumes it.
//   - At the end of the run, an open stream has caught up.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/rpc/status.h"
#include "sim/service/model/past_states.h"
#include "sim/service/model/stream_check.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class StreamOracle {
 public:
  using Id = std::uint64_t;

  // All references outlive it.
  StreamOracle(const Definition& definition, Reference& reference, const PastStates& states, Findings& findings, Counts& counts)
      : definition_(definition), reference_(reference), states_(states), findings_(findings), counts_(counts) {}

  using SinceRefused = std::function<std::optional<base::Duration>()>;
  Id on_opened(OperationName name, const Call& call, base::Duration now, SinceRefused since_refused);
  // Counts the time limit of each stream from its last refusal.
  void excuse_refused(base::Duration now);
  // The client asks for the next message at this time, and waits until on_message() or on_read_abandoned().
  void on_reading(Id id, base::Duration at) { streams_.at(id).reading_since = at; }
  void on_read_abandoned(Id id) { streams_.at(id).reading_since.reset(); }
  // Whether a client has been waiting since then for a message that the log has had since then.
  bool has_starved_reader(base::Duration since);
  void on_message(Id id, const std::string& message);
  // Call it when a stream ends with the status OK, or with an error that no fault explains.
  void on_ended(Id id, const rpc::Status& status);
  OperationName name_of(Id id) const { return streams_.at(id).name; }
  // Call it last for each stream. May be called twice.
  void on_closed(Id id) { streams_.erase(id); }
  void check_gap(Id id);
  // The open streams must have all that was committed by `caught_up_to`. Returns the first one that has not.
  struct Lag {
    std::string message;
    Subject subject;
  };
  std::optional<Lag> at_end(std::optional<base::Duration> caught_up_to);

 private:
  struct Event {
    Answer answer;
    bool is_end = false;
  };
  struct Stream {
    OperationName name;
    StreamCheck check;
    base::Duration opened_at{};  // or when it was last refused
    PastState state;             // the earliest that can have given the last message
    SinceRefused since_refused;
    Call first_call;
    std::vector<Event> events = {};  // of a long read
    std::optional<base::Duration> reading_since = {};
  };

  static bool take_step(Stream& stream, const Event& event);
  bool find_step(Stream& stream, const Answer& answer, bool is_end);
  bool lags(const Stream& stream, base::Duration since);
  void reject(Stream& stream, const std::string& what);

  const Definition& definition_;
  Reference& reference_;
  const PastStates& states_;
  Findings& findings_;
  Counts& counts_;
  Id opened_count_ = 0;
  std::map<Id, Stream> streams_;
};

}  // namespace sim::service

// sim/service/model/stream_check.h: the reference's view of one stream: which messages may come next, and whether a cursor has a gap.
//
// A cursor has a *gap* if it waits for new rows, while a row lies behind its position that none of its scans has seen. The row was inserted
// out of order, or the handler has jumped over it. A cursor that ends instead of waiting is a scan, and may miss concurrent changes.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/service/model/call.h"
#include "sim/service/model/reference.h"

namespace sim::service::inline lockstep_internal {

class StreamCheck {
 public:
  static constexpr std::string_view kName = "streams";
  static constexpr std::string_view kPromise = "a stream has no gap, never goes back, and catches up with the log";

  // `reference` outlives it.
  StreamCheck(Reference& reference, const Call& call)
      : reference_(reference), call_(call), requests_{lockstep::detail::encode(*call.request)} {}

  // Returns the call, with the request that would resume the stream after its last message.
  const Call& call() const { return call_; }
  // What a member with these rows may do next; never a skip. Call it for states in their order, because the member may have skipped rows
  // in any of them.
  std::vector<Execution> next_steps(Tables& tables, const Moment& moment);
  // Forgets all messages. `first` is the call that has opened the stream.
  void restart(const Call& first);
  bool has_message() const { return last_.has_value(); }
  // Whether the step gives the client nothing new.
  bool is_quiet(const Execution& step) const;
  // Whether this is a live query, and has had this as its last message.
  bool repeats(const Answer& answer) const { return !call_.method->cursor && answer == last_; }
  // The client has received the message of this step, which next_steps() has returned for these rows.
  void accept(const Execution& step, const Tables& tables);
  // Returns what is wrong, or an empty string.
  std::string find_gap(const Definition& definition, Tables& tables, const Moment& moment);

 private:
  // A table, and the end of a scanned range in it. A feed scans it again and again, each time from a later key.
  using Feed = std::pair<std::string, std::optional<std::string>>;

  static std::map<Feed, std::string> positions_in(const Execution& step);
  void note_scans(const Execution& step, const Tables& tables);

  Reference& reference_;
  Call call_;
  std::set<std::string> requests_;  // serialized: that of `call_`, and those that skips may have made of it
  std::optional<Answer> last_;      // the answer of the last message
  std::map<Feed, std::string> first_positions_;
  std::set<std::pair<std::string, std::string>> seen_rows_;  // by table and key
};

}  // namespace sim::service

// core/service/client/client.h: an asynchronous client of a service, for any world. It works on serialized messages.
//
// It tries one member after the other until one responds. Every attempt of a call carries the same session and sequence number, so a write
// takes effect at most once, and the caller gets its first response. The client does not know which methods are writes: members ignore the
// session on reads.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/rpc/client.h"
#include "core/rpc/status.h"
#include "core/service/client/failover.h"
#include "core/service/client/metadata.h"
#include "io/clock.h"
#include "io/network.h"
#include "io/world.h"

namespace service::inline lockstep_internal {

class Client final : private rpc::ClientCall, private rpc::ChannelListener {
 public:
  // `response` is empty unless the status is OK. The callback may start another call, or destroy the client.
  using Callback = std::function<void(rpc::Status status, std::string response)>;

  // A call that waits looks like a member that hangs, so each attempt has a timeout, and the next one goes to the next
  // member. Each attempt that times out doubles the timeout for the rest of the call. The attempts of a long read have no timeout.
  static constexpr base::Duration kAttemptTimeoutMin = std::chrono::seconds(3);
  static constexpr base::Duration kAttemptTimeoutMax = std::chrono::seconds(12);

  // Requires: `members` is not empty. The client tries them in this order, and connects at the first call.
  Client(const io::World& world, std::vector<io::Address> members);
  // Calls the member in this process. `local` outlives the client.
  Client(const io::World& world, Connector& local);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  // Cancels the current call without its callback, and leaves the session to expire.
  ~Client();

  // Calls `done` once, on a later turn. `path` is `/package.Service/Method`. Requires: !is_busy().
  //
  // A handler's error is returned unchanged. After any other error a write may have taken effect, at most once. In particular:
  //   DEADLINE_EXCEEDED  the deadline passed. The message has the last failure. The write may still take effect, but not after a later one.
  //   session_expired()  the session expired after an attempt with an unknown outcome.
  void call(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done);
  // Works like call(), but makes a stale read, which sees no older state than this client's earlier responses.
  void call_stale(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done);
  // These two work like call(), but need no session. The first is for reads. The second retries only until it has sent the request, so
  // it is for a change that has no sessions, such as one of the membership.
  void call_read(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done);
  void call_once(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done);
  // Ends the call without its callback. A write may still take effect, but not after a later one. Requires: is_busy().
  void cancel();
  // Sets the metadata for all later attempts.
  void set_metadata(ClientMetadata metadata) { metadata_ = std::move(metadata); }
  // Closes the session, if there is one. A later call opens another. Requires: !is_busy().
  void close(std::optional<base::Instant> deadline, Callback done);

  // Takes the position from the metadata of a response, also of a call that was made without this client.
  void on_metadata(std::string_view name, std::string_view value) override;
  // The next attempt goes to the next member.
  void leave_member();

  bool is_busy() const { return call_.has_value(); }
  // Returns the session's ID, or an empty string if there is no session.
  std::string_view session() const { return session_ ? std::string_view(session_->id) : std::string_view(); }

 private:
  struct Session {
    std::string id;
    base::Duration timeout{};
    base::Instant opened_at;
    std::uint64_t sequence = 0;  // the sequence number of the current call
  };

  enum class Step : std::uint8_t { close_session, open_session, request, stale_read, read, once };
  enum class Stage : std::uint8_t { pausing, connecting, sent };

  struct Call {
    std::string path;  // empty for close()
    std::string request;
    std::optional<base::Instant> deadline;
    Callback done;
    Step step = Step::request;
    Stage stage = Stage::pausing;
    base::Instant attempt_began_at = {};
    base::Duration attempt_timeout = kAttemptTimeoutMin;
    bool is_long = false;
    bool is_in_doubt = false;  // an earlier attempt of the request may have had an effect
    std::string last_failure = {};
    std::string response = {};
  };

  void on_connected() override;
  void on_disconnected(const base::Error& why) override;
  void on_message(std::string_view message) override { call_->response = message; }
  void on_status(const rpc::Status& status) override;
  void on_timer();

  void begin_without_session(Call call);
  void pause(base::Duration time);
  void attempt();
  void send();
  void on_result(const rpc::Status& status);
  void on_session_opened(const rpc::Status& status);
  void retry(std::string_view failure);
  void on_deadline();
  void finish(rpc::Status status);

  const io::World world_;
  Failover failover_;
  std::unique_ptr<MemberChannel> channel_;  // to the current member, or null
  base::Duration silence_{};                // how long calls have waited for this member since its last response
  ClientMetadata metadata_;
  bool is_error_marked_ = false;  // the current attempt has received rpc::kErrorOriginName
  std::string position_;          // the position of the last response that had one
  std::optional<Session> session_;
  std::optional<Call> call_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service

// sim/service/model/stream_reader.h: reads a stream one message at a time for an action, in any world.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/service/client/stream_client.h"
#include "core/service/protocol.h"
#include "io/world.h"
#include "sim/service/model/call.h"

namespace sim::service::inline lockstep_internal {

class StreamReader final {
 public:
  struct Event {
    enum class Kind : std::uint8_t { message, end, timeout };
    Kind kind = Kind::message;
    std::string message = {};
    rpc::Status status = {};
  };
  using Callback = std::function<void(const Event& event)>;

  StreamReader(const io::World& world, std::vector<io::Address> members, const std::string& service, const Call& call,
               std::size_t window_bytes)
      : clock_(world.clock),
        client_(world, std::move(members), {"/" + service + "/" + call.method->name, call.metadata, window_bytes, [this] { on_ready(); }},
                *call.request, *call.method->response) {}

  // Calls `done` once, on a later turn, and not before `delay` has passed. It may destroy the reader.
  void read(base::Duration delay, std::optional<base::Duration> timeout, Callback done) {
    done_ = std::move(done);
    begins_at_ = clock_.now() + delay;
    deadline_ = timeout ? std::optional(begins_at_ + *timeout) : std::nullopt;
    clock_.arm(timer_, begins_at_);
  }

  // How long ago a member has last refused the stream; 0 if none has responded since. A member that is cut off responds to probes until
  // it refuses the stream too.
  std::optional<base::Duration> since_refused() const {
    if (!client_.failed_at()) return std::nullopt;
    return client_.last_failure().empty() ? clock_.now() - *client_.failed_at() : base::Duration();
  }

 private:
  void on_ready() {
    if (done_) clock_.arm(timer_, begins_at_);
  }

  void on_timer() {
    if (std::optional<std::string> message = client_.take()) return finish({Event::Kind::message, std::move(*message)});
    if (const std::optional<rpc::Status> status = client_.status()) return finish({Event::Kind::end, {}, *status});
    if (!deadline_) return;
    if (clock_.now() < *deadline_) return clock_.arm(timer_, *deadline_);
    finish({Event::Kind::timeout, {}, ::service::failure(rpc::StatusCode::deadline_exceeded, "no message has arrived")});
  }

  void finish(const Event& event) { std::exchange(done_, nullptr)(event); }

  io::Clock& clock_;
  ::service::StreamClient client_;
  Callback done_;  // empty: no read is under way
  base::Instant begins_at_;
  std::optional<base::Instant> deadline_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace sim::service

#include <iterator>
#include <string>
#include <string_view>

#include "sim/etcd/kv/request_line.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

// Standard clients send their API version, which labels a metric. Any UTF-8 text is valid; the last one ends with the highest code point.
constexpr std::string_view kApiVersions[] = {"", "3.7", "3.7 \\ \"\xf4\x8f\xbf\xbf\""};

class GrpcLine final : public RequestLine {
 public:
  GrpcLine(const io::World& world, const io::Address& address, rpc::ChannelListener& listener, const CallHabits& habits)
      : world_(world),
        habits_(habits),
        version_(kApiVersions[io::below(world.random.draw("client-api-version", {}), std::size(kApiVersions))]),
        is_later_(io::below(world.random.draw("client-is-later", {}), 4) == 0),
        channel_(world, address, channel_options_of(habits.library), &listener) {}

  bool is_closed() const override { return channel_.is_closed(); }
  void ask(const WireRequest& request, base::Instant deadline, rpc::ClientCall& call) override {
    rpc::CallOptions options;
    options.is_packed = habits_.speaks_gzip;
    timer_.disarm();
    call_ = &call;
    if (tells_deadlines()) options.deadline = deadline;
    else world_.clock.arm(timer_, deadline);
    if (habits_.library == Library::go) cancel_by_chance();
    if (!version_.empty()) options.metadata.emplace_back("client-api-version", version_);
    const std::string bytes = request.bytes + std::string(is_later_ ? kFieldOfLaterClients : "");
    if (!request.is_stream) return channel_.unary(request.path, bytes, options, call);
    channel_.open_stream(request.path, options, call);
    channel_.send(call, bytes);
    channel_.half_close(call);
  }

 private:
  bool tells_deadlines() const { return habits_.library == Library::own || habits_.library == Library::go; }

  void cancel_by_chance() {
    constexpr std::uint64_t kOneIn = 16;
    constexpr std::uint64_t kDelayDoublings = 10;  // from 20 microseconds to 10 milliseconds
    const base::Instant now = world_.clock.now();
    const auto instant = static_cast<std::uint64_t>(now.since_start().count());
    if (now.since_start() >= habits_.cancels_until || io::below(world_.random.draw("client-cancels", {instant}), kOneIn) != 0) return;
    const std::uint64_t doublings = io::below(world_.random.draw("client-cancels-after", {instant}), kDelayDoublings);
    world_.clock.arm(timer_, now + std::chrono::microseconds(20) * (1 << doublings));
  }

  // The server only sees a stream reset.
  void on_timer() {
    if (!call_->handle.is_open()) return;
    channel_.cancel(*call_);
    call_->on_status(tells_deadlines() ? rpc::Status{rpc::StatusCode::cancelled, std::string(kCancelledByCaller)}
                                       : rpc::Status{rpc::StatusCode::deadline_exceeded, "the caller waits no longer"});
  }

  const io::World& world_;
  const CallHabits habits_;
  rpc::ClientCall* call_ = nullptr;  // the newest
  const std::string_view version_;
  const bool is_later_;  // the client is newer than the members
  rpc::Channel channel_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace

std::unique_ptr<RequestLine> make_grpc_line(const io::World& world, const io::Address& address, rpc::ChannelListener& listener,
                                            const CallHabits& habits) {
  return std::make_unique<GrpcLine>(world, address, listener, habits);
}

}  // namespace sim::etcd

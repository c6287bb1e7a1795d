#include "core/service/client/failover.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "io/random.h"

namespace service::inline lockstep_internal {

using rpc::StatusCode;

namespace {

constexpr base::Duration kConnectTimeout = std::chrono::seconds(2);
constexpr std::size_t kRoundsMax = 4;

class NetworkChannel final : public MemberChannel {
 public:
  NetworkChannel(const io::World& world, const io::Address& address, const rpc::ChannelOptions& options, rpc::ChannelListener& listener)
      : channel_(world, address, options, &listener) {}

 private:
  bool is_connected() const override { return channel_.is_connected(); }
  bool is_closed() const override { return channel_.is_closed(); }
  void unary(std::string_view path, std::string_view request, const rpc::CallOptions& options, rpc::ClientCall& call) override {
    channel_.unary(path, request, options, call);
  }
  void stream(std::string_view path, std::string_view request, const rpc::CallOptions& options, rpc::ClientCall& call) override {
    channel_.open_stream(path, options, call);
    channel_.send(call, request);
    channel_.half_close(call);
  }
  void pause_receiving(rpc::ClientCall& call, bool is_paused) override { channel_.pause_receiving(call, is_paused); }
  void cancel(rpc::ClientCall& call) override { channel_.cancel(call); }

  rpc::Channel channel_;
};

}  // namespace

bool is_attempt_timeout(const rpc::Status& status) {
  return status.code == StatusCode::deadline_exceeded && status.message == "context deadline exceeded";
}

bool is_retryable(const rpc::Status& status, bool is_marked) {
  struct Known {
    StatusCode code;
    std::string_view prefix;
  };
  constexpr Known kOfMembers[] = {
      {StatusCode::unavailable, "lockstep: "},
      {StatusCode::resource_exhausted, "lockstep: this member is overloaded"},  // its memory limit for clients
      {StatusCode::unavailable, "the server is restarting"},
      {StatusCode::deadline_exceeded, "grpc: request timed out"},
  };
  constexpr Known kOfConnections[] = {
      {StatusCode::cancelled, "stream terminated by RST_STREAM"},
      {StatusCode::internal, "stream terminated by RST_STREAM"},
      {StatusCode::internal, "server closed the stream without sending trailers"},
      {StatusCode::resource_exhausted, "stream terminated by RST_STREAM"},
  };
  const auto matches = [&status](const Known& known) { return known.code == status.code && status.message.starts_with(known.prefix); };
  if (std::ranges::any_of(kOfMembers, matches)) return true;
  return !is_marked && (status.code == StatusCode::unavailable || std::ranges::any_of(kOfConnections, matches));
}

Failover::Failover(const io::World& world, std::vector<io::Address> members) : world_(world), members_(std::move(members)) {
  ASSERT(!members_.empty());
}

Failover::Failover(const io::World& world, Connector& local) : world_(world), members_(1), local_(&local) {}

std::string Failover::member_text() const { return local_ != nullptr ? "this member" : io::to_text(members_[member_]); }

int Failover::round() const { return static_cast<int>(std::min(failure_count_ / members_.size(), kRoundsMax)); }

std::unique_ptr<MemberChannel> Failover::connect(rpc::ChannelOptions options, rpc::ChannelListener& listener) const {
  if (local_ != nullptr) return local_->connect(listener);
  options.connect_timeout = kConnectTimeout * (1 + round());
  return std::make_unique<NetworkChannel>(world_, members_[member_], options, listener);
}

base::Duration Failover::on_failure() {
  const base::Duration half = kRetryPause / 2 * (1 << round());
  ++failure_count_;
  move_on();
  return half + base::Duration(io::below(world_.random.draw("client retry", {++retry_count_}), static_cast<std::uint64_t>(half.count())));
}

}  // namespace service

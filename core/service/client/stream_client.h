// core/service/client/stream_client.h: reads one stream of a service, for any world, and resumes it on another member after a failure.
//
//   pausing -> connecting -> open -> ended      After a failure that another member may not have: -> pausing
//
// Invariant: the request is one that continues behind the last message received. For a cursor it has that message's position. A live query
// begins again with a linearizable read, so it cannot go back. A member of a restored cluster refuses to resume either.
//
// A quiet stream looks like a member that hangs, so the client then calls the member's health service.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message.h>

#include "core/base/hash.h"
#include "core/rpc/client.h"
#include "core/service/client/failover.h"
#include "core/service/client/metadata.h"
#include "io/clock.h"

namespace service::inline lockstep_internal {

class StreamClient final : private rpc::ClientCall, private rpc::ChannelListener {
 public:
  // The client probes a member after this much silence, and leaves it if the probe takes as long again.
  static constexpr base::Duration kProbeInterval = std::chrono::seconds(4);

  struct Options {
    std::string path;  // `/package.Service/Method`
    ClientMetadata metadata = {};
    // The member may send this much ahead of take(), twice over.
    std::size_t window_bytes = 1U << 20U;
    // Called when take() has a message, or the stream has ended. It must not destroy the client.
    std::function<void()> on_ready = {};
    // If a member rejects `metadata` as UNAUTHENTICATED, the stream goes on with what this returns, unless that is the same.
    std::function<ClientMetadata()> current_metadata = {};
    // False for a stream that would begin again, such as a backup. After its first message it ends with any failure, and needs no probes.
    bool can_resume = true;
    // As in rpc::ClientCall.
    std::function<bool()> is_awaited = {};
  };

  // It connects on a later turn. `response` is any message of the response's type. Requires: `members` is not empty.
  StreamClient(const io::World& world, std::vector<io::Address> members, Options options, const google::protobuf::Message& request,
               const google::protobuf::Message& response);
  // Reads from the member in this process. `local` outlives the client.
  StreamClient(const io::World& world, Connector& local, Options options, const google::protobuf::Message& request,
               const google::protobuf::Message& response);
  StreamClient(const StreamClient&) = delete;
  StreamClient& operator=(const StreamClient&) = delete;

  // The next serialized message, if one has arrived.
  std::optional<std::string> take();
  // For a caller that takes each message at once, and buffers it itself.
  void pause(bool is_paused);
  // How the stream has ended, once all its messages are taken.
  std::optional<rpc::Status> status() const { return messages_.empty() ? status_ : std::nullopt; }
  // The result is empty while a member serves the stream.
  const std::string& last_failure() const { return last_failure_; }
  // When an attempt has last failed, even if a member has responded since.
  std::optional<base::Instant> failed_at() const { return failed_at_; }

 private:
  StreamClient(const io::World& world, Failover failover, Options options, const google::protobuf::Message& request,
               const google::protobuf::Message& response);

  struct Probe final : rpc::ClientCall {
    explicit Probe(StreamClient& its_client) : client(its_client) {}
    void on_message(std::string_view /*message*/) override {}
    void on_status(const rpc::Status& status) override { client.on_probed(status); }
    StreamClient& client;
  };

  void on_timer();
  void on_connected() override;
  void on_disconnected(const base::Error& why) override { retry("cannot connect: " + why.detail); }
  void on_metadata(std::string_view name, std::string_view value) override;
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  bool is_awaited() override { return options_.is_awaited && options_.is_awaited(); }
  void on_probed(const rpc::Status& status);
  bool renew_metadata();
  void retry(std::string_view failure);
  void end(rpc::Status status);
  void arm_probe_timer();

  const io::World world_;
  Options options_;
  bool is_error_marked_ = false;  // the current attempt has received rpc::kErrorOriginName
  Failover failover_;
  const std::unique_ptr<google::protobuf::Message> request_;
  const std::unique_ptr<google::protobuf::Message> response_;  // reused
  std::string position_field_;                                 // empty unless the member has said that this is a cursor
  std::string history_;                                        // the last member's kPositionHeader
  std::optional<base::Hash128> last_hash_;                     // the hash of a live query's last message
  std::deque<std::string> messages_;
  std::size_t buffered_bytes_ = 0;
  bool is_paused_ = false;
  bool has_received_ = false;
  std::optional<rpc::Status> status_;
  std::string last_failure_;
  std::optional<base::Instant> failed_at_;
  Probe probe_{*this};
  std::unique_ptr<MemberChannel> channel_;  // null while it pauses, and at the end
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service

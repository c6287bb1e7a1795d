// core/etcd/standby/connection.h: a connection to one etcd endpoint, with a login and a callback for each response.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/errors.h"
#include "core/node/parse.h"
#include "core/rpc/client.h"

namespace etcd::inline lockstep_internal {

using Then = std::function<void()>;

inline constexpr std::string_view kRangePath = "/etcdserverpb.KV/Range";
inline constexpr std::string_view kWatchPath = "/etcdserverpb.Watch/Watch";
inline constexpr std::string_view kIsProxyAdvice = "this is a gRPC proxy or balancer; name the members' own addresses in --standby-source";

// The cheapest linearizable read that there is.
etcdserverpb::RangeRequest empty_read();
// Parses only the header, which every response of etcd begins with. The result is empty if there is none.
etcdserverpb::ResponseHeader header_of_response(std::string_view response);

inline bool is_error(const rpc::Status& status, ErrorId error) { return status.message == wire_error(error).text; }

class Connection {
 public:
  using OnStatus = std::function<void(const rpc::Status&)>;
  using OnResult = std::function<void(const rpc::Status&, std::string& response)>;

  // A streaming call, embedded in its user.
  struct Stream final : rpc::ClientCall {
    void on_message(std::string_view message) override { on_data(message); }
    void on_status(const rpc::Status& status) override { on_end(status); }
    std::function<void(std::string_view)> on_data;
    OnStatus on_end;
  };

  // `on_error` gets the errors of call() and log_in(). A callback may close the connection, but must not destroy it.
  Connection(const io::World& world, const io::Address& address, const rpc::ChannelOptions& options, base::Duration timeout,
             OnStatus on_error);

  // No callback follows, and later calls do nothing.
  void close() { channel_.reset(); }
  bool is_closed() const { return !channel_; }
  bool is_connected() const { return channel_ && channel_->is_connected(); }
  void add_metadata(std::string_view key, std::string value) { metadata_.emplace_back(key, std::move(value)); }

  // From now on a unary call fails if another member responds to it than to the earlier ones.
  void require_one_member() { requires_one_member_ = true; }
  // The IDs of that member; 0 before its first response.
  std::uint64_t member() const { return member_; }
  std::uint64_t cluster() const { return cluster_; }

  // Logs in. It also succeeds without a user, or if authentication is disabled. If the token expires later, a unary call logs in again and
  // is repeated once. Open streams go on, since a server checks the token only when they start.
  void log_in(const std::string& user, const std::string& password, Then then);
  // Works without a login or a leader, since even a refused watch returns the ID. Reports 0 if there is no response. Call it only once.
  void read_cluster_id(const std::function<void(std::uint64_t)>& then);

  template <typename Response>
  void call(std::string_view path, const google::protobuf::MessageLite& request, std::function<void(const Response&)> then,
            std::optional<base::Duration> timeout = std::nullopt) {
    auto on_result = [this, then = std::move(then)](const rpc::Status& status, std::string& bytes) {
      if (status.code != rpc::StatusCode::ok) return on_error_(status);
      Response response;
      node::parse(response, bytes) ? then(response) : on_error_({rpc::StatusCode::internal, "the response is malformed"});
    };
    call_raw(path, request, std::move(on_result), timeout);
  }
  void call_raw(std::string_view path, const google::protobuf::MessageLite& request, OnResult then,
                std::optional<base::Duration> timeout = std::nullopt);

  // Sends the stream's only request. A stream has no timeout.
  void open(Stream& stream, std::string_view path, const google::protobuf::MessageLite& request, bool half_closes = false);
  void pause(Stream& stream, bool is_paused);
  void cancel(Stream& stream);

 private:
  struct Call final : rpc::ClientCall {
    void on_message(std::string_view message) override { response = message; }
    void on_status(const rpc::Status& status) override;
    Connection* owner = nullptr;
    OnResult then;
    std::string response;
  };

  void renew_token(OnStatus then);
  void send(std::string_view path, std::string_view request, base::Duration timeout, OnResult then);
  rpc::CallOptions call_options(std::optional<base::Instant> deadline) const;
  rpc::Status check_member(std::string_view response);

  io::Clock& clock_;
  const base::Duration timeout_;
  const OnStatus on_error_;
  std::vector<std::pair<std::string, std::string>> metadata_;
  std::string login_request_;  // empty: there is no user
  std::string token_;
  std::uint64_t login_count_ = 0;
  std::vector<OnStatus> awaiting_token_;  // not empty exactly while a login is in flight
  bool requires_one_member_ = false;
  std::uint64_t member_ = 0;
  std::uint64_t cluster_ = 0;
  Stream identity_;
  std::list<Call> calls_;
  std::optional<rpc::Channel> channel_;
};

}  // namespace etcd

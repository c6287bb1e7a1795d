// core/etcd/standby/connection.h: a connection to one etcd endpoint, with a login and a callback for each response.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include "core/etcd/errors.h"
#include "core/node/parse.h"
#include "core/rpc/client.h"

namespace etcd {

using Then = std::function<void()>;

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
  void add_metadata(std::string_view key, std::string value) { options_.metadata.emplace_back(key, std::move(value)); }

  // Also succeeds without a user, or if authentication is disabled.
  void log_in(const std::string& user, const std::string& password, Then then);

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

  io::Clock& clock_;
  const base::Duration timeout_;
  const OnStatus on_error_;
  rpc::CallOptions options_;
  std::list<Call> calls_;
  std::optional<rpc::Channel> channel_;
};

}  // namespace etcd

#include "lockstep/client.h"

#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <mutex>

#include "apps/lib/client/call_check.h"
#include "apps/lib/client/client_world.h"
#include "apps/lib/client/setup.h"
#include "core/peer/protobuf_log.h"
#include "core/service/client/client.h"
#include "core/service/client/stream_client.h"

namespace lockstep {

namespace {

using client::bad_use;
using client::check_method;
using client::client_error;
using google::protobuf::Message;

constexpr Client::Timeout kCloseTimeout = std::chrono::milliseconds(500);
constexpr Client::Timeout kTimeoutMax = std::chrono::hours(24 * 365 * 100);  // a later deadline could overflow

Error moved_from() { return client_error(Code::failed_precondition, "the client was moved from"); }

Error setup_error(const base::Error& error) {
  return client_error(error.code == base::Code::invalid ? Code::invalid_argument : Code::resource_exhausted, error.detail);
}

// The turn sets the clock, and notices a connection that was closed since the last call.
std::optional<base::Instant> begin_call(client::ClientWorld& world, Client::Timeout timeout) {
  world.run_turn({});
  if (timeout > kTimeoutMax) return std::nullopt;
  return world.world().clock.now() + std::max(timeout, Client::Timeout::zero());
}

// A stream that never began.
class FailedStream final : public detail::StreamSource {
 public:
  explicit FailedStream(Error error) : error_(std::move(error)) {}
  bool next(Message& /*message*/, std::optional<Duration> /*timeout*/, std::optional<Error>& error) override {
    error = error_;
    return false;
  }

 private:
  const Error error_;
};

// A world, and the asynchronous client of one stream in it.
class BlockingStream final : public detail::StreamSource {
 public:
  BlockingStream(client::Setup setup, service::StreamClient::Options options, const Message& request, const Message& response)
      : world_(std::move(setup.world)),
        client_(std::make_unique<service::StreamClient>(world_->world(), std::move(setup.members), std::move(options), request, response)) {
  }
  BlockingStream(const BlockingStream&) = delete;
  BlockingStream& operator=(const BlockingStream&) = delete;
  // A forked child shares the parent's connection and epoll set, and must touch neither.
  ~BlockingStream() override {
    if (pid_ == ::getpid()) return;
    static_cast<void>(client_.release());  // NOLINT(bugprone-unused-return-value)
    static_cast<void>(world_.release());   // NOLINT(bugprone-unused-return-value)
  }

  bool next(Message& message, std::optional<Duration> timeout, std::optional<Error>& error) override {
    std::optional<std::string> bytes = client_->take();
    if (!bytes) bytes = wait(timeout.value_or(Client::kNoTimeout), error);
    if (!bytes) return false;
    const ::peer::ProtobufLogSilencer silencer;
    if (message.ParseFromString(*bytes)) return true;
    error = client_error(Code::internal, "a message of the stream is not a valid " + std::string(message.GetTypeName()));
    return false;
  }

 private:
  std::optional<std::string> wait(Client::Timeout timeout, std::optional<Error>& error) {
    if (pid_ != ::getpid()) {
      error = client_error(Code::failed_precondition, "the stream belongs to the parent process; open another after fork()");
      return std::nullopt;
    }
    const std::optional<base::Instant> deadline = begin_call(*world_, timeout);
    for (;;) {
      if (std::optional<std::string> bytes = client_->take()) return bytes;
      if (const std::optional<rpc::Status> status = client_->status()) {
        if (status->code != rpc::StatusCode::ok) error = Error{static_cast<Code>(status->code), status->message};
        return std::nullopt;
      }
      const base::Instant now = world_->world().clock.now();
      if (deadline && now >= *deadline) break;
      world_->run_turn(deadline ? *deadline - now : base::Duration(-1));
    }
    const std::string& failure = client_->last_failure();
    error = client_error(Code::deadline_exceeded, "no message has arrived" + (failure.empty() ? "" : "; the last failure was " + failure));
    return std::nullopt;
  }

  const pid_t pid_ = ::getpid();
  std::unique_ptr<client::ClientWorld> world_;
  std::unique_ptr<service::StreamClient> client_;
};

}  // namespace

// A world, and the asynchronous client in it.
class BlockingClient {
 public:
  BlockingClient(std::unique_ptr<client::ClientWorld> world, std::vector<io::Address> members)
      : world_(std::move(world)), client_(world_->world(), std::move(members)) {}

  void set_metadata(const service::ClientMetadata& metadata) { client_.set_metadata(metadata); }

  Result<std::string> call(const std::string& path, const std::string& request, Client::Timeout timeout, bool is_stale) {
    const std::optional<base::Instant> deadline = begin_call(*world_, timeout);
    const auto done = [this](rpc::Status status, std::string response) {
      if (status.code == rpc::StatusCode::ok) result_ = std::move(response);
      else result_ = Error{static_cast<Code>(status.code), std::move(status.message)};
    };
    if (is_stale) client_.call_stale(path, request, deadline, done);
    else client_.call(path, request, deadline, done);
    wait();
    return std::exchange(result_, {});
  }

  void close() {
    if (client_.session().empty() || client_.is_busy()) return;
    client_.close(begin_call(*world_, kCloseTimeout), [](const rpc::Status& /*status*/, const std::string& /*response*/) {});
    wait();
  }

  // A forked child shares the parent's connection and epoll set, and must touch neither.
  bool is_inherited() const { return pid_ != ::getpid(); }

 private:
  void wait() {
    while (client_.is_busy()) world_->run_turn(base::Duration(-1));
  }

  const pid_t pid_ = ::getpid();
  const std::unique_ptr<client::ClientWorld> world_;
  service::Client client_;
  Result<std::string> result_;
};

class Client::Impl {
 public:
  Impl(std::string service, Options options) : service_(std::move(service)), options_(std::move(options)) {
    // OpenSSL frees its state at exit. Initializing it now orders that after the destructor of a static client.
    OPENSSL_init_ssl(0, nullptr);
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl() {
    forget_if_inherited();
    if (client_ != nullptr) client_->close();
  }

  std::optional<Error> call(const std::string& method, const Message& request, Message& response, std::optional<Timeout> timeout,
                            bool is_stale) {
    if (is_busy_.exchange(true)) return client_error(Code::failed_precondition, "the client is in another call; use one for each thread");
    std::optional<Error> error = call_alone(method, request, response, timeout.value_or(options_.timeout), is_stale);
    is_busy_ = false;
    return error;
  }

  std::unique_ptr<detail::StreamSource> open_stream(const std::string& method, const Message& request, const Message& response) const {
    if (std::optional<Error> error = check(method, request, response, true)) return std::make_unique<FailedStream>(std::move(*error));
    base::Result<client::Setup> setup = client::set_up(options_);
    if (!setup) return std::make_unique<FailedStream>(setup_error(setup.error()));
    service::StreamClient::Options options{"/" + service_ + "/" + method, options_.metadata};
    options.current_metadata = [shared = shared_metadata_] { return shared->get(); };
    return std::make_unique<BlockingStream>(std::move(*setup), std::move(options), request, response);
  }

  void set_metadata(std::string name, std::string value) {
    service::set_item(options_.metadata, std::move(name), std::move(value));
    shared_metadata_->set(options_.metadata);
  }

 private:
  std::optional<Error> check(const std::string& method, const Message& request, const Message& response, bool is_stream) const {
    const std::string wrong = service::check_metadata(options_.metadata);
    return wrong.empty() ? check_method(service_, method, request, response, is_stream) : bad_use(wrong);
  }

  std::optional<Error> call_alone(const std::string& method, const Message& request, Message& response, Timeout timeout, bool is_stale) {
    if (std::optional<Error> error = check(method, request, response, false)) return error;
    forget_if_inherited();
    if (std::optional<Error> error = client_ == nullptr ? start() : std::nullopt) return error;
    client_->set_metadata(options_.metadata);
    const Result<std::string> bytes = client_->call("/" + service_ + "/" + method, serialize(request), timeout, is_stale);
    if (!bytes) return bytes.error();
    const ::peer::ProtobufLogSilencer silencer;
    if (response.ParseFromString(*bytes)) return std::nullopt;
    return client_error(Code::internal, "the call succeeded, but its response is not a valid " + std::string(response.GetTypeName()));
  }

  // Protobuf would log a string that is not UTF-8. The member rejects it.
  static std::string serialize(const Message& request) {
    const ::peer::ProtobufLogSilencer silencer;
    return request.SerializeAsString();
  }

  std::optional<Error> start() {
    base::Result<client::Setup> setup = client::set_up(options_);
    if (!setup) return setup_error(setup.error());
    client_ = std::make_unique<BlockingClient>(std::move(setup->world), std::move(setup->members));
    return std::nullopt;
  }

  void forget_if_inherited() {
    if (client_ != nullptr && client_->is_inherited()) static_cast<void>(client_.release());  // NOLINT(bugprone-unused-return-value)
  }

  // A client's metadata for its streams, which may be on other threads and may outlive it.
  class SharedMetadata {
   public:
    explicit SharedMetadata(service::ClientMetadata items) : items_(std::move(items)) {}

    service::ClientMetadata get() {
      const std::lock_guard lock(mutex_);
      return items_;
    }
    void set(const service::ClientMetadata& items) {
      const std::lock_guard lock(mutex_);
      items_ = items;
    }

   private:
    std::mutex mutex_;
    service::ClientMetadata items_;
  };

  const std::string service_;
  Options options_;
  const std::shared_ptr<SharedMetadata> shared_metadata_ = std::make_shared<SharedMetadata>(options_.metadata);
  std::atomic<bool> is_busy_ = false;
  std::unique_ptr<BlockingClient> client_;  // null until a call has found the options valid
};

Client::Client(std::string service, Options options) : impl_(std::make_unique<Impl>(std::move(service), std::move(options))) {}
Client::~Client() = default;
Client::Client(Client&& other) noexcept = default;
Client& Client::operator=(Client&& other) noexcept = default;

std::optional<Error> Client::call_into(std::string_view method, const Message& request, Message& response, std::optional<Timeout> timeout,
                                       bool is_stale) {
  if (impl_ == nullptr) return moved_from();
  return impl_->call(std::string(method), request, response, timeout, is_stale);
}

std::unique_ptr<detail::StreamSource> Client::open_stream(std::string_view method, const Message& request, const Message& response) {
  if (impl_ == nullptr) return std::make_unique<FailedStream>(moved_from());
  return impl_->open_stream(std::string(method), request, response);
}

void Client::set_metadata(std::string name, std::string value) {
  if (impl_ != nullptr) impl_->set_metadata(std::move(name), std::move(value));
}

}  // namespace lockstep

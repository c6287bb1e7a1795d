#include "lockstep/client.h"

#include <google/protobuf/descriptor.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <limits>

#include "apps/client/client_world.h"
#include "apps/client/setup.h"
#include "core/peer/protobuf_log.h"
#include "core/service/client/client.h"
#include "core/service/protocol.h"

namespace lockstep {

namespace {

using google::protobuf::Message;

constexpr Client::Timeout kCloseTimeout = std::chrono::milliseconds(500);
constexpr Client::Timeout kTimeoutMax = std::chrono::hours(24 * 365 * 100);  // a later deadline could overflow

Error client_error(Code code, const std::string& text) { return {code, service::failure(rpc::StatusCode::unknown, text).message}; }
Error bad_use(const std::string& text) { return client_error(Code::invalid_argument, text); }

std::optional<Error> check_method(const std::string& name, const std::string& method_name, const Message& request,
                                  const Message& response) {
  const google::protobuf::ServiceDescriptor* const service = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
  if (service == nullptr) {
    return bad_use("this program has no service \"" + name + "\"; give the name with its package, and link the code from its .proto file");
  }
  const google::protobuf::MethodDescriptor* const method = service->FindMethodByName(method_name);
  if (method == nullptr) {
    std::string names;
    for (int i = 0; i < service->method_count(); ++i) names += (i == 0 ? "" : ", ") + std::string(service->method(i)->name());
    return bad_use(name + " has no method \"" + method_name + "\"; its methods are " + names);
  }
  const std::string label = name + "/" + method_name;
  if (method->client_streaming() || method->server_streaming()) return bad_use(label + " streams, and this client makes only unary calls");
  if (method->input_type()->full_name() != request.GetTypeName())
    return bad_use(label + " takes a " + std::string(method->input_type()->full_name()) + ", not a " + std::string(request.GetTypeName()));
  if (method->output_type()->full_name() != response.GetTypeName())
    return bad_use(label + " returns a " + std::string(method->output_type()->full_name()) + ", not a " +
                   std::string(response.GetTypeName()));
  if (!request.IsInitialized()) return bad_use("the request lacks required fields: " + request.InitializationErrorString());
  if (request.ByteSizeLong() > std::numeric_limits<int>::max()) return bad_use("the request is larger than 2 GiB");
  return std::nullopt;
}

}  // namespace

// A world, and the asynchronous client in it.
class BlockingClient {
 public:
  BlockingClient(std::unique_ptr<client::ClientWorld> world, std::vector<io::Address> members)
      : world_(std::move(world)), client_(world_->world(), std::move(members)) {}

  Result<std::string> call(const std::string& path, const std::string& request, Client::Timeout timeout) {
    const std::optional<base::Instant> deadline = begin(timeout);
    client_.call(path, request, deadline, [this](rpc::Status status, std::string response) {
      if (status.code == rpc::StatusCode::ok) result_ = std::move(response);
      else result_ = Error{static_cast<Code>(status.code), std::move(status.message)};
    });
    wait();
    return std::exchange(result_, {});
  }

  void close() {
    if (client_.session().empty() || client_.is_busy()) return;
    client_.close(begin(kCloseTimeout), [](const rpc::Status& /*status*/, const std::string& /*response*/) {});
    wait();
  }

  // A forked child shares the parent's connection and epoll set, and must touch neither.
  bool is_inherited() const { return pid_ != ::getpid(); }

 private:
  // The turn sets the clock, and notices a connection that was closed since the last call.
  std::optional<base::Instant> begin(Client::Timeout timeout) {
    world_->run_turn({});
    if (timeout > kTimeoutMax) return std::nullopt;
    return world_->world().clock.now() + std::max(timeout, Client::Timeout::zero());
  }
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

  std::optional<Error> call(const std::string& method, const Message& request, Message& response, std::optional<Timeout> timeout) {
    if (is_busy_.exchange(true)) return client_error(Code::failed_precondition, "the client is in another call; use one for each thread");
    std::optional<Error> error = call_alone(method, request, response, timeout.value_or(options_.timeout));
    is_busy_ = false;
    return error;
  }

 private:
  std::optional<Error> call_alone(const std::string& method, const Message& request, Message& response, Timeout timeout) {
    if (std::optional<Error> error = check_method(service_, method, request, response)) return error;
    forget_if_inherited();
    if (std::optional<Error> error = client_ == nullptr ? start() : std::nullopt) return error;
    const Result<std::string> bytes = client_->call("/" + service_ + "/" + method, serialize(request), timeout);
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
    if (!setup) {
      return client_error(setup.error().code == base::Code::invalid ? Code::invalid_argument : Code::resource_exhausted,
                          setup.error().detail);
    }
    client_ = std::make_unique<BlockingClient>(std::move(setup->world), std::move(setup->members));
    return std::nullopt;
  }

  void forget_if_inherited() {
    if (client_ != nullptr && client_->is_inherited()) static_cast<void>(client_.release());  // NOLINT(bugprone-unused-return-value)
  }

  const std::string service_;
  const Options options_;
  std::atomic<bool> is_busy_ = false;
  std::unique_ptr<BlockingClient> client_;  // null until a call has found the options valid
};

Client::Client(std::string service, Options options) : impl_(std::make_unique<Impl>(std::move(service), std::move(options))) {}
Client::~Client() = default;
Client::Client(Client&& other) noexcept = default;
Client& Client::operator=(Client&& other) noexcept = default;

std::optional<Error> Client::call_into(std::string_view method, const Message& request, Message& response, std::optional<Timeout> timeout) {
  if (impl_ == nullptr) return client_error(Code::failed_precondition, "the client was moved from");
  return impl_->call(std::string(method), request, response, timeout);
}

}  // namespace lockstep

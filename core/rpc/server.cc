#include "core/rpc/server.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/rpc/connection.h"
#include "core/rpc/server_core.h"
#include "io/slice.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::size_t kServerReadBytes = 256U << 10U;

// What is not set, and what its neighbours make necessary.
ServerOptions completed(ServerOptions options) {
  const ServerOptions defaults;
  if (options.keepalive_interval <= base::Duration::zero() || options.keepalive_timeout <= base::Duration::zero()) {
    options.keepalive_interval = defaults.keepalive_interval;
    options.keepalive_timeout = defaults.keepalive_timeout;
  }
  if (options.keepalive_min_time <= base::Duration::zero()) options.keepalive_min_time = std::chrono::minutes(5);
  options.unfinished_bytes_max = std::max(options.unfinished_bytes_max, 2 * options.receive_bytes_max);
  return options;
}

constexpr std::uint64_t kOwnHttpMemoryBytes = 16U << 20U;

}  // namespace

Status too_large_to_send(std::size_t size) {
  return {StatusCode::resource_exhausted,
          "grpc: trying to send message larger than max (" + std::to_string(size) + " vs. " + std::to_string(kSendBytesMax) + ")"};
}

class Server::Impl final : public Attention {
 public:
  Impl(const io::World& world, ServerOptions options)
      : core_{world, completed(std::move(options)), *this, {}, {}, {}, make_server_callbacks(), make_server_option(), std::string(kServerReadBytes, '\0'), {}} {
    core_.own_http_memory.set_bound(kOwnHttpMemoryBytes);
  }

  ~Impl() {
    ASSERT(!is_busy_);
    is_ending_ = true;
    listeners_.clear();
    for (const auto& [number, connection] : connections_) connection->die();
    connections_.clear();
  }

  void add(std::string_view path, Route route) {
    ASSERT(listeners_.empty());
    core_.routes.add(path, route);
  }

  const Route* find(std::string_view path) const { return core_.routes.find(path); }
  template <typename Visit>
  void each_call(const Visit& visit) const {
    core_.routes.each([&visit](const std::string& path, const Route& route) { visit(path, route.counts); });
  }

  void add_page(std::string_view path, HttpHandler& handler) {
    ASSERT(listeners_.empty());
    core_.pages.add(path, handler);
  }

  void keep(std::shared_ptr<StreamHandler> handler) { kept_handlers_.push_back(std::move(handler)); }

  base::Result<io::Address> listen(const io::Address& address, Traffic traffic) {
    ASSERT(drained_ == nullptr);
    auto door = std::make_unique<Door>(*this, traffic);
    base::Result<std::unique_ptr<io::Listener>> listener = core_.world.network.listen(address, *door);
    if (!listener) return base::fail(listener.error());
    door->listener = std::move(*listener);
    listeners_.push_back(std::move(door));
    return listeners_.back()->listener->address();
  }

  void drain(io::Completion& done, Drain kind) {
    ASSERT(drained_ == nullptr);
    drained_ = &done;
    listeners_.clear();
    for (const auto& [number, connection] : connections_) connection->drain(kind);
    if (connections_.empty()) ask_next_turn();
  }

  std::size_t connection_count() const { return connections_.size(); }
  const ServerCore& core() const { return core_; }

  void flush_at_end_of_turn(Connection& connection) override {
    if (is_ending_ || connection.is_dirty) return;
    connection.is_dirty = true;
    if (dirty_.empty()) core_.world.loop.at_end_of_turn(flush_hook_);
    dirty_.push_back(&connection);
  }

  void call_next_turn(Connection& connection) override {
    if (is_ending_ || connection.is_due_next_turn) return;
    connection.is_due_next_turn = true;
    due_next_turn_.push_back(connection.number);
    ask_next_turn();
  }

 private:
  struct Door final : io::ListenHandler {
    Door(Impl& server_, Traffic traffic_) : server(server_), traffic(traffic_) {}
    void on_accept(std::unique_ptr<io::Stream> stream) override { server.accept(std::move(stream), traffic); }
    Impl& server;
    const Traffic traffic;
    std::unique_ptr<io::Listener> listener;
  };

  void accept(std::unique_ptr<io::Stream> stream, Traffic traffic) {
    const std::uint64_t number = next_number_++;
    connections_.emplace(number, std::make_unique<Connection>(core_, number, std::move(stream), traffic));
  }

  void ask_next_turn() {
    if (is_next_turn_asked_) return;
    is_next_turn_asked_ = true;
    core_.world.loop.on_next_turn(next_turn_hook_);
  }

  // The one place where connections write, and where dead ones are taken apart: nothing of theirs is on the
  // stack here. A flush may cancel calls, and so make further connections dirty.
  void flush_dirty() {
    is_busy_ = true;
    for (std::size_t index = 0; index < dirty_.size(); ++index) {
      Connection& connection = *dirty_[index];
      connection.is_dirty = false;
      connection.flush();
      if (connection.is_dead() && !connection.is_dirty) connections_.erase(connection.number);
    }
    dirty_.clear();
    is_busy_ = false;
    if (drained_ != nullptr && connections_.empty()) ask_next_turn();
  }

  void on_next_turn() {
    is_next_turn_asked_ = false;
    is_busy_ = true;
    const io::Slice slice = io::Slice::beside_others(core_.world.loop.budget());
    std::vector<std::uint64_t> due = std::exchange(due_next_turn_, {});
    std::size_t served = 0;
    while (served < due.size() && (served == 0 || !slice.is_over())) {
      const auto found = connections_.find(due[served++]);
      if (found == connections_.end()) continue;
      found->second->is_due_next_turn = false;
      found->second->on_next_turn();
    }
    // There may be thousands. The others are still due, and go before those that have asked meanwhile.
    if (served < due.size()) {
      due.erase(due.begin(), due.begin() + static_cast<std::ptrdiff_t>(served));
      due.insert(due.end(), due_next_turn_.begin(), due_next_turn_.end());
      due_next_turn_ = std::move(due);
      ask_next_turn();
    }
    is_busy_ = false;
    if (drained_ == nullptr || !connections_.empty()) return;
    if (is_drain_told_) return;
    is_drain_told_ = true;
    drained_->complete({});  // last: it may destroy the server
  }

  std::vector<std::shared_ptr<StreamHandler>> kept_handlers_;  // first, and so last to go
  ServerCore core_;
  io::EndOfTurn flush_hook_{[this] { flush_dirty(); }};
  io::EndOfTurn next_turn_hook_{[this] { on_next_turn(); }};
  std::vector<std::unique_ptr<Door>> listeners_;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;  // by number of accepting
  std::uint64_t next_number_ = 1;
  std::vector<Connection*> dirty_;           // to be flushed when this turn ends; each once
  std::vector<std::uint64_t> due_next_turn_;
  bool is_next_turn_asked_ = false;
  bool is_busy_ = false;    // inside a hook of ours
  bool is_ending_ = false;  // inside the destructor
  bool is_drain_told_ = false;
  io::Completion* drained_ = nullptr;
};

Server::Server(const io::World& world, ServerOptions options) : impl_(std::make_unique<Impl>(world, std::move(options))) {}
Server::~Server() = default;

void Server::add_unary(std::string_view path, UnaryHandler& handler) { impl_->add(path, {.unary = &handler, .stream = nullptr}); }
void Server::add_stream(std::string_view path, StreamHandler& handler) { impl_->add(path, {.unary = nullptr, .stream = &handler}); }
void Server::add_stream(std::string_view path, std::shared_ptr<StreamHandler> handler) {
  add_stream(path, *handler);
  impl_->keep(std::move(handler));
}
void Server::add_http(std::string_view path, HttpHandler& handler) { impl_->add_page(path, handler); }
UnaryHandler* Server::find_unary(std::string_view path) const {
  const Route* const route = impl_->find(path);
  return route == nullptr ? nullptr : route->unary;
}
StreamHandler* Server::find_stream(std::string_view path) const {
  const Route* const route = impl_->find(path);
  return route == nullptr ? nullptr : route->stream;
}
base::Result<io::Address> Server::listen(const io::Address& address, Traffic traffic) { return impl_->listen(address, traffic); }
void Server::drain(io::Completion& done, Drain kind) { impl_->drain(done, kind); }
std::size_t Server::connection_count() const { return impl_->connection_count(); }
const io::MemoryLedger& Server::memory() const { return impl_->core().memory; }
const io::MemoryLedger& Server::http_memory() const { return impl_->core().http_memory; }
const ServerOptions& Server::options() const { return impl_->core().options; }
void Server::each_call(const std::function<void(std::string_view path, const CallCounts& counts)>& visit) const { impl_->each_call(visit); }
CallCounts* Server::counts_of(std::string_view path) const {
  const Route* const route = impl_->find(path);
  return route == nullptr ? nullptr : &route->counts;
}

}  // namespace rpc

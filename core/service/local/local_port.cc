#include "core/service/local/local_port.h"

#include <chrono>
#include <iterator>
#include <utility>

#include "core/base/assert.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

class LocalPort::Channel final : public MemberChannel {
 public:
  Channel(LocalPort& port, rpc::ChannelListener& listener) : port_(port), listener_(listener), was_open_(port.server_ != nullptr) {
    port_.world_.loop.on_next_turn(hook_);
  }
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;
  ~Channel() override {
    while (!calls_.is_empty()) calls_.pop_front().call.cancel();
  }

 private:
  void on_end_of_turn() {
    if (is_connected()) return listener_.on_connected();
    listener_.on_disconnected({base::Code::unavailable, "it does not serve at the moment"});
  }

  bool is_connected() const override { return was_open_ && port_.server_ != nullptr; }
  bool is_closed() const override { return !is_connected(); }
  void unary(std::string_view path, std::string_view request, const rpc::CallOptions& options, rpc::ClientCall& call) override {
    begin(rpc::OpenCall::Kind::unary, path, request, options, call);
  }
  void stream(std::string_view path, std::string_view request, const rpc::CallOptions& options, rpc::ClientCall& call) override {
    begin(rpc::OpenCall::Kind::stream, path, request, options, call);
  }
  void pause_receiving(rpc::ClientCall& call, bool is_paused) override {
    if (LocalCall* const open = LocalCall::of(call)) open->pause_delivery(is_paused);
  }
  void cancel(rpc::ClientCall& call) override {
    if (LocalCall* const open = LocalCall::of(call)) open->cancel();
  }

  void begin(rpc::OpenCall::Kind kind, std::string_view path, std::string_view request, const rpc::CallOptions& options,
             rpc::ClientCall& caller) {
    LocalCall::Host& host = port_;
    LocalCall& call = port_.calls_.emplace_back(host, kind, path, request, options, caller);
    call.position = std::prev(port_.calls_.end());
    calls_.push_back(call.channel_entry);
    port_.schedule(call);
  }

  LocalPort& port_;
  rpc::ChannelListener& listener_;
  const bool was_open_;
  base::IntrusiveList<LocalCall::ChannelEntry> calls_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

LocalPort::~LocalPort() { ASSERT(server_ == nullptr); }

void LocalPort::open(rpc::Server& server, std::uint64_t memory_limit_bytes) {
  ASSERT(server_ == nullptr);
  if (memory_limit_bytes > 0) memory_.set_bound(memory_limit_bytes / 4);
  server_ = &server;
}

void LocalPort::close() {
  metrics_ = nullptr;
  if (server_ == nullptr) return;
  for (LocalCall& call : calls_) call.abort(LocalCall::port_closed());
  server_ = nullptr;
}

std::unique_ptr<MemberChannel> LocalPort::connect(rpc::ChannelListener& listener) { return std::make_unique<Channel>(*this, listener); }

void LocalPort::schedule(LocalCall& call) {
  if (!call.is_linked()) due_.push_back(call);
  if (!std::exchange(is_hook_due_, true)) world_.loop.at_end_of_turn(hook_);
}

// The port asks again and again, because it does not hear when a reader begins to wait.
void LocalPort::postpone(LocalCall::MemoryWait& wait) {
  constexpr base::Duration kPause = std::chrono::milliseconds(20);
  if (!wait.is_linked()) postponed_.push_back(wait);
  if (!timer_.is_armed()) world_.clock.arm(timer_, world_.clock.now() + kPause);
}

void LocalPort::on_timer() {
  while (!postponed_.is_empty()) schedule(postponed_.pop_front().call);
}

void LocalPort::on_end_of_turn() {
  io::Slice slice = io::Slice::beside_others(world_.loop.budget());
  while (!due_.is_empty() && slice.take(io::Work::call_begun)) {
    LocalCall& call = due_.pop_front();
    if (call.advance() == LocalCall::Outcome::ended) calls_.erase(call.position);
  }
  is_hook_due_ = !due_.is_empty();
  if (is_hook_due_) world_.loop.on_next_turn(hook_);
}

}  // namespace service

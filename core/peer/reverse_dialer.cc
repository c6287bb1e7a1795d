#include "core/peer/reverse_dialer.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/peer/lineage_guard.h"
#include "core/peer/tunnel.h"
#include "core/rpc/client.h"

namespace peer::inline lockstep_internal {

namespace {

constexpr std::ptrdiff_t kReady = 2;  // one for each lane

}  // namespace

class ReverseDialer::End final : public rpc::ClientCall, public TunnelCarrier {
 public:
  End(ReverseDialer& dialer, std::uint64_t number) : dialer_(dialer), number_(number), address_(*dialer.at_) {
    rpc::ChannelOptions channel_options;
    channel_options.connect_timeout = dialer.options_.connect_timeout;
    channel_ = std::make_unique<rpc::Channel>(dialer.world_, address_, channel_options, nullptr);
    rpc::CallOptions call_options;
    call_options.metadata = metadata_of(dialer.hello_);
    add_claim(dialer.options_.lineage_guard, dialer.hello_.to, call_options);
    channel_->open_stream(kReversePath, call_options, *this);
  }
  ~End() {
    if (tunnel_ != nullptr) tunnel_->on_lost({base::Code::unavailable, "the reverse connection was closed"});
  }
  bool is_used() const { return is_used_; }

 private:
  void on_message(std::string_view bytes) override {
    if (!std::exchange(is_used_, true)) {
      auto tunnel = std::make_unique<Tunnel>(dialer_.world_.loop, io::to_text(address_) + " (reverse connection opened by this member)",
                                             dialer_.options_.tunnel_buffer_bytes);
      tunnel_ = tunnel.get();
      tunnel->connect(*this);
      tunnel->on_bytes(bytes);
      ReverseDialer& dialer = dialer_;
      dialer.listener_.on_accept(std::move(tunnel));  // may destroy this object
      return dialer.make_missing();
    }
    if (tunnel_ != nullptr) tunnel_->on_bytes(bytes);
  }
  // No callback follows this one.
  void on_status(const rpc::Status& status) override {
    if (Tunnel* const tunnel = std::exchange(tunnel_, nullptr)) {
      if (status.code == rpc::StatusCode::ok) tunnel->on_end();
      tunnel->on_lost({base::Code::io, status.message});
    }
    dialer_.ends_.erase(number_);
  }
  void on_room() override {
    if (tunnel_ != nullptr) tunnel_->on_room();
  }

  void carry(std::string_view bytes) override { channel_->send(*this, bytes); }
  std::size_t queued_bytes() const override { return channel_->queued_bytes(*this); }
  void want_room() override { channel_->want_room(*this); }
  void pause_receiving(bool paused) override { channel_->pause_receiving(*this, paused); }
  void finish() override { channel_->half_close(*this); }
  void on_tunnel_gone() override {
    tunnel_ = nullptr;
    dialer_.ends_.erase(number_);
  }

  ReverseDialer& dialer_;
  const std::uint64_t number_;
  const io::Address address_;
  bool is_used_ = false;
  Tunnel* tunnel_ = nullptr;  // null: not used yet, or the server has closed it
  std::unique_ptr<rpc::Channel> channel_;
};

ReverseDialer::ReverseDialer(const io::World& world, const Options& options, const Hello& hello, io::ListenHandler& listener)
    : world_(world), options_(options), hello_(hello), listener_(listener) {}

ReverseDialer::~ReverseDialer() = default;

void ReverseDialer::make(const io::Address& at) {
  at_ = at;
  make_missing();
}

void ReverseDialer::make_missing() {
  if (!at_) return;
  const auto ready = std::count_if(ends_.begin(), ends_.end(), [](const auto& one) { return !one.second->is_used(); });
  for (auto i = ready; i < kReady; ++i) {
    const std::uint64_t number = next_number_++;
    ends_[number] = std::make_unique<End>(*this, number);
  }
}

void ReverseDialer::take_back() {
  at_.reset();
  for (auto end = ends_.begin(); end != ends_.end();) end = end->second->is_used() ? std::next(end) : ends_.erase(end);
}

}  // namespace peer

#include "core/peer/reverse_pool.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"

namespace peer::inline lockstep_internal {

namespace {

constexpr std::size_t kUnusedMax = 8;  // per peer; a correct peer opens fewer

}  // namespace

// One reverse connection, idle or in use. It is destroyed when its call ends.
class ReversePool::End final : public rpc::StreamReceiver, public TunnelCarrier {
 public:
  End(ReversePool& pool, rpc::StreamCall& call, base::MemberId from, std::uint64_t number)
      : pool_(pool), call_(call), from_(from), number_(number) {}

  void use(Tunnel& tunnel) {
    tunnel_ = &tunnel;
    tunnel.connect(*this);
  }
  base::MemberId from() const { return from_; }
  // Must be the last use of this object.
  void end(rpc::StatusCode code, const std::string& why) {
    if (Tunnel* const tunnel = std::exchange(tunnel_, nullptr)) tunnel->on_lost({base::Code::unavailable, why});
    call_.finish({code, why});
    forget();
  }

 private:
  void on_message(std::string_view bytes) override {
    if (tunnel_ != nullptr) tunnel_->on_bytes(bytes);
  }
  void on_half_close() override {
    if (tunnel_ != nullptr) return tunnel_->on_end();
    end(rpc::StatusCode::ok, {});
  }
  void on_room() override {
    if (tunnel_ != nullptr) tunnel_->on_room();
  }
  void on_cancelled() override {
    if (Tunnel* const tunnel = std::exchange(tunnel_, nullptr)) tunnel->on_lost({base::Code::io, "the peer's reverse connection was lost"});
    forget();
  }

  void carry(std::string_view bytes) override { call_.send(bytes); }
  std::size_t queued_bytes() const override { return call_.queued_bytes(); }
  void want_room() override { call_.want_room(); }
  void pause_receiving(bool paused) override { call_.pause_receiving(paused); }
  // A gRPC server cannot half-close a stream, so this closes both directions.
  void finish() override { end(rpc::StatusCode::ok, {}); }
  void on_tunnel_gone() override {
    tunnel_ = nullptr;
    end(rpc::StatusCode::ok, {});
  }

  void forget() {
    std::deque<std::uint64_t>& unused = pool_.makers_[from_].unused;
    unused.erase(std::remove(unused.begin(), unused.end(), number_), unused.end());
    pool_.ends_.erase(number_);
  }

  ReversePool& pool_;
  rpc::StreamCall& call_;
  const base::MemberId from_;
  const std::uint64_t number_;
  Tunnel* tunnel_ = nullptr;  // null: not used yet
};

ReversePool::ReversePool(io::Loop& loop, std::size_t tunnel_buffer_bytes) : loop_(loop), tunnel_buffer_bytes_(tunnel_buffer_bytes) {}

ReversePool::~ReversePool() { drop_all(); }

rpc::StreamReceiver* ReversePool::accept(rpc::StreamCall& call, base::MemberId from) {
  Maker& maker = makers_[from];
  if (maker.unused.size() >= kUnusedMax) {
    call.finish({rpc::StatusCode::resource_exhausted, "too many reverse connections from this member"});
    return nullptr;
  }
  const std::uint64_t number = next_number_++;
  End& end = *(ends_[number] = std::make_unique<End>(*this, call, from, number));
  if (maker.waiting.is_empty()) maker.unused.push_back(number);
  else end.use(maker.waiting.pop_front());
  return &end;
}

std::unique_ptr<io::Stream> ReversePool::connect(base::MemberId to, io::StreamHandler& handler) {
  auto tunnel = std::make_unique<Tunnel>(loop_, "member " + base::to_text(to) + " (reverse connection)", tunnel_buffer_bytes_);
  tunnel->set_handler(handler);
  Maker& maker = makers_[to];
  if (maker.unused.empty()) {
    maker.waiting.push_back(*tunnel);
  } else {
    End& end = *ends_.at(maker.unused.front());
    maker.unused.pop_front();
    end.use(*tunnel);
  }
  return tunnel;
}

void ReversePool::drop(base::MemberId from) {
  std::vector<End*> ends;
  for (const auto& [number, end] : ends_) {
    if (end->from() == from) ends.push_back(end.get());
  }
  for (End* const end : ends) end->end(rpc::StatusCode::unavailable, "the reverse connection is no longer needed");
  const auto maker = makers_.find(from);
  if (maker == makers_.end()) return;
  while (!maker->second.waiting.is_empty()) {
    maker->second.waiting.pop_front().on_lost(
        {base::Code::unavailable, "member " + base::to_text(from) + " no longer opens reverse connections"});
  }
  makers_.erase(maker);
}

void ReversePool::drop_all() {
  while (!makers_.empty()) drop(makers_.begin()->first);
  ASSERT(ends_.empty());
}

base::Result<std::unique_ptr<io::Listener>> ReverseNetwork::listen(const io::Address& /*address*/, io::ListenHandler& /*handler*/) {
  return base::fail(base::Code::invalid, "cannot listen on reverse connections");
}

}  // namespace peer

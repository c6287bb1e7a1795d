#include "core/peer/network.h"

#include <utility>

#include "core/peer/reverse_pool.h"

namespace peer::inline lockstep_internal {

class ListeningNetwork::Listener final : public io::Listener {
 public:
  Listener(ListeningNetwork& listening, io::ListenHandler& handler, std::unique_ptr<io::Listener> outer)
      : listening_(listening), handler_(handler), outer_(std::move(outer)) {}
  ~Listener() override {
    if (listening_.listener_ == &handler_) listening_.listener_ = nullptr;
  }
  io::Address address() const override { return outer_->address(); }

 private:
  ListeningNetwork& listening_;
  io::ListenHandler& handler_;
  const std::unique_ptr<io::Listener> outer_;
};

base::Result<std::unique_ptr<io::Listener>> ListeningNetwork::listen(const io::Address& address, io::ListenHandler& handler) {
  base::Result<std::unique_ptr<io::Listener>> outer = outer_.listen(address, handler);
  if (!outer) return outer;
  listener_ = &handler;
  return std::make_unique<Listener>(*this, handler, std::move(*outer));
}

void ListeningNetwork::on_accept(std::unique_ptr<io::Stream> stream) {
  if (listener_ != nullptr) listener_->on_accept(std::move(stream));
}

Network::Network(const io::World& outer, const LineageGuard* guard)
    : outer_(outer.network),
      listening_(outer_),
      world_(with_network(outer, *this)),
      server_world_(with_network(outer, listening_)),
      guard_(guard) {}

base::Result<std::unique_ptr<io::Listener>> Network::listen(const io::Address& address, io::ListenHandler& handler) {
  return outer_.listen(address, handler);
}

std::unique_ptr<io::Stream> Network::connect(const io::Address& address, io::StreamHandler& handler) {
  if (route_ != nullptr) {
    if (std::unique_ptr<io::Stream> stream = route_->connect_around(address, handler)) return stream;
  }
  return outer_.connect(address, handler);
}

}  // namespace peer

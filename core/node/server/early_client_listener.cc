#include "core/node/server/early_client_listener.h"

#include <algorithm>
#include <cstddef>

#include "core/base/assert.h"
#include "core/base/mark.h"

namespace node::inline lockstep_internal {

// An accepted connection that has not been read yet.
class EarlyClientListener::Waiting final : private io::StreamHandler {
 public:
  explicit Waiting(std::unique_ptr<io::Stream> stream) : stream_(std::move(stream)) {
    stream_->set_handler(*this);
    stream_->pause_reading(true);
  }

  // Returns null if the client has disconnected.
  std::unique_ptr<io::Stream> pass_on() {
    if (is_closed_) return nullptr;
    stream_->pause_reading(false);
    return std::move(stream_);
  }

 private:
  void on_readable() override {}
  void on_writable() override {}
  void on_closed(const base::Error& /*why*/) override { is_closed_ = true; }

  std::unique_ptr<io::Stream> stream_;
  bool is_closed_ = false;
};

class EarlyClientListener::Place final : private io::ListenHandler {
 public:
  Place(const io::World& world, std::size_t waiting_max) : world_(world), waiting_max_(waiting_max) {}

  base::Status open(const io::Address& address) {
    base::Result<std::unique_ptr<io::Listener>> listener = world_.network.listen(address, *this);
    if (!listener) return base::fail(listener.error());
    listener_ = std::move(*listener);
    return {};
  }
  io::Address address() const { return listener_->address(); }

  void take_over(io::ListenHandler& handler) {
    handler_ = &handler;
    world_.loop.on_next_turn(hook_);
  }
  void give_back() {
    handler_ = nullptr;
    hook_.cancel();
  }
  bool is_taken() const { return handler_ != nullptr; }

 private:
  void on_accept(std::unique_ptr<io::Stream> stream) override {
    if (handler_ != nullptr && waiting_.empty()) return handler_->on_accept(std::move(stream));
    if (waiting_.size() == waiting_max_) {
      world_.observer.reached(base::Mark::waiting_client_dropped);
      waiting_.erase(waiting_.begin());
    }
    waiting_.push_back(std::make_unique<Waiting>(std::move(stream)));
  }

  void on_end_of_turn() {
    for (const std::unique_ptr<Waiting>& client : std::exchange(waiting_, {})) {
      if (std::unique_ptr<io::Stream> stream = client->pass_on()) handler_->on_accept(std::move(stream));
    }
  }

  const io::World& world_;
  const std::size_t waiting_max_;
  std::unique_ptr<io::Listener> listener_;
  std::vector<std::unique_ptr<Waiting>> waiting_;  // oldest first
  io::ListenHandler* handler_ = nullptr;           // the handler of the server that has taken over
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

class EarlyClientListener::TakenPlace final : public io::Listener {
 public:
  TakenPlace(std::shared_ptr<Place> place, io::ListenHandler& handler) : place_(std::move(place)) { place_->take_over(handler); }
  ~TakenPlace() override { place_->give_back(); }
  io::Address address() const override { return place_->address(); }

 private:
  const std::shared_ptr<Place> place_;
};

EarlyClientListener::EarlyClientListener(const io::World& world, const Tuning& tuning)
    : world_(world), waiting_max_(tuning.waiting_clients) {}
EarlyClientListener::~EarlyClientListener() = default;

base::Status EarlyClientListener::open(const std::vector<io::Address>& addresses) {
  for (const io::Address& address : addresses) {
    auto place = std::make_shared<Place>(world_, waiting_max_);
    if (base::Status opened = place->open(address); !opened) return opened;
    places_.emplace_back(address, std::move(place));
  }
  return {};
}

void EarlyClientListener::close() { places_.clear(); }

base::Result<std::unique_ptr<io::Listener>> EarlyClientListener::listen(const io::Address& address, io::ListenHandler& handler) {
  const auto is_free = [&address](const auto& place) { return place.first == address && !place.second->is_taken(); };
  const auto found = std::find_if(places_.begin(), places_.end(), is_free);
  if (found == places_.end()) return world_.network.listen(address, handler);
  return std::unique_ptr<io::Listener>(std::make_unique<TakenPlace>(found->second, handler));
}

}  // namespace node

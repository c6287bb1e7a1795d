#include "io/sim/late_accept.h"

#include <deque>
#include <utility>

namespace io::sim::inline lockstep_internal {

class LateAccept::Backlog final : public io::Listener, private ListenHandler, private Event {
 public:
  Backlog(Life& life, ListenHandler& handler) : Event(TurnKind::accepted), life_(life), handler_(handler) {}
  ~Backlog() override { life_.host.cancel(*this); }

  base::Status open(io::Network& network, const Address& address) {
    ListenHandler& self = *this;
    base::Result<std::unique_ptr<io::Listener>> listener = network.listen(address, self);
    if (!listener) return base::fail(listener.error());
    listener_ = std::move(*listener);
    return {};
  }
  Address address() const override { return listener_->address(); }

 private:
  // A connection that the process has not accepted yet.
  struct Waiting final : StreamHandler {
    void on_readable() override {}
    void on_writable() override {}
    void on_closed(const base::Error&) override { is_gone = true; }
    std::unique_ptr<io::Stream> stream;
    bool is_gone = false;
  };

  void on_accept(std::unique_ptr<io::Stream> stream) override {
    const VirtualTime until = life_.host.faults.no_descriptors_until;
    if (waiting_.empty() && life_.host.now() >= until) return handler_.on_accept(std::move(stream));
    life_.host.count(FaultKind::no_descriptor);
    waiting_.push_back(std::make_unique<Waiting>());
    stream->pause_reading(true);
    stream->set_handler(*waiting_.back());
    waiting_.back()->stream = std::move(stream);
    if (!is_scheduled()) life_.host.schedule(*this, until);
  }

  void fire() override {
    while (!waiting_.empty() && waiting_.front()->is_gone) waiting_.pop_front();
    if (waiting_.empty()) return;
    const std::unique_ptr<Waiting> next = std::move(waiting_.front());
    waiting_.pop_front();
    if (!waiting_.empty()) life_.host.schedule(*this, life_.host.now());
    next->stream->pause_reading(false);
    handler_.on_accept(std::move(next->stream));  // may destroy this object
  }

  Life& life_;
  ListenHandler& handler_;
  std::deque<std::unique_ptr<Waiting>> waiting_;
  std::unique_ptr<io::Listener> listener_;
};

base::Result<std::unique_ptr<io::Listener>> LateAccept::listen(const Address& address, ListenHandler& handler) {
  auto backlog = std::make_unique<Backlog>(life_, handler);
  if (base::Status opened = backlog->open(network_, address); !opened) return base::fail(opened.error());
  return backlog;
}

}  // namespace io::sim

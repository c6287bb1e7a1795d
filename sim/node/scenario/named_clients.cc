#include "sim/node/scenario/named_clients.h"

#include <optional>
#include <span>
#include <utility>

#include "core/base/number.h"
#include "io/with_network.h"
#include "sim/addresses.h"

namespace sim::inline lockstep_internal {

namespace {

class KnownStream final : public io::Stream {
 public:
  KnownStream(std::unique_ptr<io::Stream> plain, std::string name) : plain_(std::move(plain)), name_(std::move(name)) {}
  void set_handler(io::StreamHandler& handler) override { plain_->set_handler(handler); }
  io::ReadResult read(std::span<std::byte> into) override { return plain_->read(into); }
  std::size_t write(std::span<const std::byte> data) override { return plain_->write(data); }
  void finish() override { plain_->finish(); }
  void pause_reading(bool paused) override { plain_->pause_reading(paused); }
  std::string peer_text() const override { return plain_->peer_text(); }
  std::string_view verified_identity() const override { return name_; }

 private:
  std::unique_ptr<io::Stream> plain_;
  const std::string name_;
};

class KnowingListener final : public io::Listener, private io::ListenHandler {
 public:
  KnowingListener(const CertificateOf& certificate_of, io::ListenHandler& handler) : certificate_of_(certificate_of), handler_(handler) {}
  base::Status open(io::Network& network, const io::Address& address) {
    base::Result<std::unique_ptr<io::Listener>> plain = network.listen(address, *this);
    if (!plain) return base::fail(plain.error());
    plain_ = std::move(*plain);
    return {};
  }
  io::Address address() const override { return plain_->address(); }

 private:
  // Client machines are named `c0`, `c1` and so on.
  void on_accept(std::unique_ptr<io::Stream> stream) override {
    const std::string peer = stream->peer_text();
    const std::optional<std::uint32_t> client =
        peer.starts_with('c') ? base::parse_number<std::uint32_t>(peer.substr(1, peer.find(':') - 1)) : std::nullopt;
    handler_.on_accept(std::make_unique<KnownStream>(std::move(stream), client ? certificate_of_(*client) : std::string()));
  }

  const CertificateOf& certificate_of_;
  io::ListenHandler& handler_;
  std::unique_ptr<io::Listener> plain_;
};

}  // namespace

NamedClients::NamedClients(const io::World& outer, CertificateOf certificate_of)
    : names_(outer.network, std::move(certificate_of)), world_(io::with_network(outer, names_)) {}

base::Result<std::unique_ptr<io::Listener>> NamedClients::Names::listen(const io::Address& address, io::ListenHandler& handler) {
  if (address.port != kClientPort) return network_.listen(address, handler);
  auto listener = std::make_unique<KnowingListener>(certificate_of_, handler);
  if (base::Status opened = listener->open(network_, address); !opened) return base::fail(opened.error());
  return listener;
}

}  // namespace sim

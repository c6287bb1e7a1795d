// core/rpc/secure_network.h: for unit tests: a simulated network whose streams claim to use TLS but carry plain bytes.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <utility>

#include "io/world.h"

namespace rpc::testing::inline lockstep_internal {

class SecureStream final : public io::Stream {
 public:
  explicit SecureStream(std::unique_ptr<io::Stream> plain) : plain_(std::move(plain)) {}
  void set_handler(io::StreamHandler& handler) override { plain_->set_handler(handler); }
  io::ReadResult read(std::span<std::byte> into) override { return plain_->read(into); }
  std::size_t write(std::span<const std::byte> data) override { return plain_->write(data); }
  void finish() override { plain_->finish(); }
  void pause_reading(bool paused) override { plain_->pause_reading(paused); }
  std::string peer_text() const override { return plain_->peer_text(); }
  std::string_view verified_identity() const override { return plain_->verified_identity(); }
  bool is_secure() const override { return true; }

 private:
  std::unique_ptr<io::Stream> plain_;
};

class SecureListener final : public io::Listener, private io::ListenHandler {
 public:
  explicit SecureListener(io::ListenHandler& handler) : handler_(handler) {}
  base::Status open(io::Network& network, const io::Address& address) {
    base::Result<std::unique_ptr<io::Listener>> plain = network.listen(address, *this);
    if (!plain) return base::fail(plain.error());
    plain_ = std::move(*plain);
    return {};
  }
  io::Address address() const override { return plain_->address(); }

 private:
  void on_accept(std::unique_ptr<io::Stream> stream) override { handler_.on_accept(std::make_unique<SecureStream>(std::move(stream))); }

  io::ListenHandler& handler_;
  std::unique_ptr<io::Listener> plain_;
};

// Accepted streams claim to be secure; dialled streams do not.
class SecureNetwork final : public io::Network {
 public:
  explicit SecureNetwork(io::Network& plain) : plain_(plain) {}
  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override {
    auto listener = std::make_unique<SecureListener>(handler);
    if (base::Status opened = listener->open(plain_, address); !opened) return base::fail(opened.error());
    return listener;
  }
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
    return plain_.connect(address, handler);
  }

 private:
  io::Network& plain_;
};

}  // namespace rpc::testing

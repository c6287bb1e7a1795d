#include "sim/node/client/stock_network.h"

#include <string>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "sim/node/client/stock_frames.h"

namespace sim::inline lockstep_internal {

namespace {

// The handler may destroy the stream, so every method calls the handler last.
class StockStream final : public io::Stream, private io::StreamHandler {
 public:
  StockStream(io::Network& network, const io::Address& address, io::StreamHandler& handler, Library library)
      : handler_(&handler), frames_(library), inner_(network.connect(address, *this)) {}
  ~StockStream() override {
    frames_.say_goodbye(wire_);
    flush();
  }

  void set_handler(io::StreamHandler& handler) override { handler_ = &handler; }
  io::ReadResult read(std::span<std::byte> into) override {
    const io::ReadResult result = inner_->read(into);
    frames_.from_server(into.first(result.count), wire_);
    flush();
    return result;
  }
  std::size_t write(std::span<const std::byte> data) override {
    if (!is_open_ || !wire_.empty()) return 0;
    frames_.from_channel(base::as_text(data), wire_);
    flush();
    return data.size();
  }
  void finish() override { ASSERT(false && "a channel never closes half of its connection"); }
  void pause_reading(bool paused) override { inner_->pause_reading(paused); }
  std::string peer_text() const override { return inner_->peer_text(); }
  std::string_view verified_identity() const override { return inner_->verified_identity(); }

 private:
  void on_readable() override { handler_->on_readable(); }
  void on_writable() override {
    is_open_ = true;
    flush();
    handler_->on_writable();
  }
  void on_closed(const base::Error& why) override {
    is_open_ = false;
    handler_->on_closed(why);
  }
  void flush() {
    if (is_open_ && !wire_.empty()) wire_.erase(0, inner_->write(base::as_bytes(wire_)));
  }

  io::StreamHandler* handler_;
  StockFrames frames_;
  std::string wire_;  // bytes that the inner stream has not accepted yet
  bool is_open_ = false;
  const std::unique_ptr<io::Stream> inner_;
};

}  // namespace

std::unique_ptr<io::Stream> StockNetwork::connect(const io::Address& address, io::StreamHandler& handler) {
  if (library_ != Library::go && library_ != Library::node) return inner_.connect(address, handler);
  return std::make_unique<StockStream>(inner_, address, handler, library_);
}

}  // namespace sim

// io/tls/replayed_stream.h: a plain stream that first returns the bytes already read to detect its protocol.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "io/loop.h"
#include "io/network.h"

namespace io::tls::inline lockstep_internal {

class ReplayedStream final : public Stream {
 public:
  ReplayedStream(Loop& loop, std::unique_ptr<Stream> stream, std::string beginning)
      : loop_(loop), stream_(std::move(stream)), beginning_(std::move(beginning)) {
    loop_.on_next_turn(hook_);
  }

  void set_handler(StreamHandler& handler) override {
    handler_ = &handler;
    stream_->set_handler(handler);
  }
  ReadResult read(std::span<std::byte> into) override {
    if (beginning_.empty()) return stream_->read(into);
    const std::size_t count = beginning_.copy(reinterpret_cast<char*>(into.data()), into.size());
    beginning_.erase(0, count);
    return {count, false};
  }
  std::size_t write(std::span<const std::byte> data) override { return stream_->write(data); }
  void finish() override { stream_->finish(); }
  void pause_reading(bool paused) override {
    is_paused_ = paused;
    stream_->pause_reading(paused);
    schedule_next_turn();
  }
  std::string peer_text() const override { return stream_->peer_text(); }
  std::string_view verified_identity() const override { return stream_->verified_identity(); }

 private:
  // The underlying stream does not signal bytes that were already read from it.
  void on_end_of_turn() {
    is_asked_ = false;
    if (beginning_.empty() || is_paused_) return;
    schedule_next_turn();  // repeat until all is read; call it before the handler, which may destroy this stream
    handler_->on_readable();
  }
  void schedule_next_turn() {
    if (beginning_.empty() || is_paused_ || std::exchange(is_asked_, true)) return;
    loop_.on_next_turn(hook_);
  }

  Loop& loop_;
  const std::unique_ptr<Stream> stream_;
  std::string beginning_;
  StreamHandler* handler_ = nullptr;
  bool is_paused_ = false;
  bool is_asked_ = true;
  EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace io::tls

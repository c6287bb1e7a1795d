#include "core/peer/tunnel.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/release.h"

namespace peer::inline lockstep_internal {

namespace {

constexpr std::size_t kMessagesPerBuffer = 4;

}  // namespace

Tunnel::~Tunnel() {
  if (is_gone_ != nullptr) *is_gone_ = true;
  if (carrier_ != nullptr) carrier_->on_tunnel_gone();
}

// --- calls by the carrier -----------------------------------------------------------------------------

void Tunnel::connect(TunnelCarrier& carrier) {
  ASSERT(carrier_ == nullptr);
  carrier_ = &carrier;
  is_writable_due_ = true;
  wake();
}

void Tunnel::on_bytes(std::string_view bytes) {
  if (taken_ >= input_.size() / 2) {
    input_.erase(0, taken_);
    taken_ = 0;
  }
  input_.append(bytes);
  hold_back();
  wake();
}

void Tunnel::on_end() {
  is_ended_ = true;
  wake();
}

void Tunnel::on_room() {
  is_writable_due_ = true;
  wake();
}

void Tunnel::on_lost(const base::Error& why) {
  carrier_ = nullptr;
  if (!is_ended_) lost_ = why;
  wake();
}

// --- io::Stream ---------------------------------------------------------------------------------------

io::ReadResult Tunnel::read(std::span<std::byte> into) {
  const std::size_t count = std::min(into.size(), unread_bytes());
  std::copy_n(base::as_bytes(input_).begin() + static_cast<std::ptrdiff_t>(taken_), count, into.begin());
  taken_ += count;
  if (unread_bytes() == 0) {
    base::release(input_);
    taken_ = 0;
  }
  hold_back();
  is_end_read_ = is_ended_ && unread_bytes() == 0;
  return {count, is_end_read_};
}

std::size_t Tunnel::write(std::span<const std::byte> data) {
  if (carrier_ == nullptr) return 0;
  const std::size_t queued = carrier_->queued_bytes();
  const std::size_t count = std::min(data.size(), buffer_bytes_ - std::min(queued, buffer_bytes_));
  const std::string_view bytes(reinterpret_cast<const char*>(data.data()), count);
  const std::size_t message_bytes = (buffer_bytes_ + kMessagesPerBuffer - 1) / kMessagesPerBuffer;
  for (std::size_t i = 0; i < count; i += message_bytes) carrier_->carry(bytes.substr(i, message_bytes));
  if (count < data.size()) carrier_->want_room();
  return count;
}

void Tunnel::finish() {
  if (carrier_ != nullptr) carrier_->finish();
}

void Tunnel::pause_reading(bool paused) {
  is_paused_ = paused;
  if (is_readable()) wake();
}

// Applies backpressure to the remote side while the handler does not read.
void Tunnel::hold_back() {
  const bool is_full = unread_bytes() >= buffer_bytes_;
  if (carrier_ == nullptr || is_full == is_held_back_) return;
  is_held_back_ = is_full;
  carrier_->pause_receiving(is_full);
}

// --- turns --------------------------------------------------------------------------------------------

void Tunnel::wake() {
  if (std::exchange(is_turn_asked_, true)) return;
  loop_.on_next_turn(hook_);
}

void Tunnel::on_end_of_turn() {
  is_turn_asked_ = false;
  if (handler_ == nullptr) return;
  if (lost_) return std::exchange(handler_, nullptr)->on_closed(*std::exchange(lost_, std::nullopt));
  bool is_gone = false;
  is_gone_ = &is_gone;
  if (std::exchange(is_writable_due_, false)) handler_->on_writable();
  if (!is_gone && is_readable()) handler_->on_readable();
  if (is_gone) return;
  is_gone_ = nullptr;
  if (is_readable()) wake();
}

}  // namespace peer

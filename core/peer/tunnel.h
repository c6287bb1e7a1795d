// core/peer/tunnel.h: an io::Stream that runs inside a gRPC stream.
//
// The messages of the gRPC stream carry the tunnel's bytes in order. Reverse connections use tunnels to run the whole peer protocol to a
// member that cannot be dialled (reverse_dialer.h, reverse_pool.h).
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "io/loop.h"
#include "io/network.h"

namespace peer::inline lockstep_internal {

// The underlying gRPC stream.
class TunnelCarrier {
 public:
  virtual void carry(std::string_view bytes) = 0;  // not empty
  virtual std::size_t queued_bytes() const = 0;    // not sent yet
  virtual void want_room() = 0;                    // requests a call of Tunnel::on_room()
  virtual void pause_receiving(bool paused) = 0;
  virtual void finish() = 0;          // no more bytes follow
  virtual void on_tunnel_gone() = 0;  // the last call; it may destroy the carrier

 protected:
  ~TunnelCarrier() = default;
};

class Tunnel final : public io::Stream, public base::ListNode<Tunnel> {
 public:
  // Creates a tunnel that is not connected yet.
  Tunnel(io::Loop& loop, std::string peer_text, std::size_t buffer_bytes)
      : loop_(loop), peer_text_(std::move(peer_text)), buffer_bytes_(buffer_bytes) {}
  ~Tunnel() override;

  // Called by the carrier, which must outlive the tunnel or call on_lost().
  void connect(TunnelCarrier& carrier);  // once
  void on_bytes(std::string_view bytes);
  void on_end();  // the remote side has finished writing
  void on_room();
  void on_lost(const base::Error& why);  // the carrier is gone

  void set_handler(io::StreamHandler& handler) override { handler_ = &handler; }
  io::ReadResult read(std::span<std::byte> into) override;
  std::size_t write(std::span<const std::byte> data) override;
  void finish() override;
  void pause_reading(bool paused) override;
  std::string peer_text() const override { return peer_text_; }
  std::string_view verified_identity() const override { return {}; }

 private:
  void on_end_of_turn();
  void wake();
  void hold_back();
  std::size_t unread_bytes() const { return input_.size() - taken_; }
  bool is_readable() const { return !is_paused_ && (unread_bytes() > 0 || (is_ended_ && !is_end_read_)); }

  io::Loop& loop_;
  const std::string peer_text_;
  const std::size_t buffer_bytes_;  // Options::tunnel_buffer_bytes
  io::StreamHandler* handler_ = nullptr;
  TunnelCarrier* carrier_ = nullptr;  // null: not connected
  std::string input_;
  std::size_t taken_ = 0;  // bytes of the input already read
  bool is_ended_ = false;
  bool is_end_read_ = false;
  bool is_paused_ = false;
  bool is_held_back_ = false;
  bool is_writable_due_ = false;
  std::optional<base::Error> lost_;
  bool is_turn_asked_ = false;
  bool* is_gone_ = nullptr;  // during a handler call: set if the handler destroys this tunnel
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace peer

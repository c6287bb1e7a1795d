// sim/etcd/client/stock_frames.h: turns the HTTP/2 frames of an rpc::Channel into those of a stock library, for one connection.
//
//   go     pings behind DATA, one ping at a time; begins with the default window and doubles it with each answer, up to the channel's;
//          closes with a GOAWAY that names its own last stream
//   node   ends a request with an empty DATA frame; closes with a GOAWAY that names no stream
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sim/etcd/client/stock_library.h"

namespace sim::etcd {

// Bytes may come in any pieces. Only whole frames are appended to `wire`, which is what the server gets.
class StockFrames {
 public:
  explicit StockFrames(Library library) : library_(library) {}

  void from_channel(std::string_view bytes, std::string& wire);
  // Changes `bytes` in place: the channel must not see that settings are acknowledged which it never sent.
  void from_server(std::span<std::byte> bytes, std::string& wire);
  void say_goodbye(std::string& wire) const;

 private:
  void pass_on(std::string frame, std::string& wire);
  void narrow_window(std::string& settings);
  void on_server_header(std::string& wire);

  const Library library_;
  std::string unsent_;  // the beginning of the channel's next frame
  bool has_preface_ = false;
  std::uint32_t last_stream_ = INT32_MAX;  // as grpc-go has it before its first call
  std::uint32_t window_bytes_ = 0;         // what the server was told; invariant: <= channel_window_bytes_
  std::uint32_t channel_window_bytes_ = 0;
  bool is_pinging_ = false;

  std::string header_;  // the beginning of the server's next frame
  std::size_t payload_left_ = 0;
  std::uint32_t server_settings_ = 0;  // frames of that type so far
};

}  // namespace sim::etcd

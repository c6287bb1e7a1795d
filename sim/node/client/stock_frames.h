// sim/node/client/stock_frames.h: rewrites the HTTP/2 frames of one rpc::Channel connection to imitate a standard gRPC library.
//
//   go     pings after DATA, one ping at a time. Starts with the default window and doubles it with each ping acknowledgement, up to the
//          channel's window. Closes with a GOAWAY that names its own last stream.
//   node   ends a request with an empty DATA frame. Closes with a GOAWAY that names no stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sim/node/client/stock_library.h"

namespace sim::inline lockstep_internal {

// Input may be split anywhere. Only complete frames are appended to `wire`, which goes to the server.
class StockFrames {
 public:
  explicit StockFrames(Library library) : library_(library) {}

  void from_channel(std::string_view bytes, std::string& wire);
  // Changes `bytes` in place, so that the channel sees no acknowledgement of settings that it never sent.
  void from_server(std::span<std::byte> bytes, std::string& wire);
  void say_goodbye(std::string& wire) const;

 private:
  void forward_frame(std::string frame, std::string& wire);
  void narrow_window(std::string& settings);
  void on_server_header(std::string& wire);

  const Library library_;
  std::string unsent_;  // the beginning of the channel's next frame
  bool has_preface_ = false;
  std::uint32_t last_stream_ = INT32_MAX;  // grpc-go's value before its first call
  std::uint32_t window_bytes_ = 0;         // the window announced to the server; invariant: <= channel_window_bytes_
  std::uint32_t channel_window_bytes_ = 0;
  bool is_pinging_ = false;

  std::string header_;  // the beginning of the server's next frame
  std::size_t payload_left_ = 0;
  std::uint32_t server_settings_ = 0;  // SETTINGS frames received so far
};

}  // namespace sim

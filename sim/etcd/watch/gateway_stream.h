// sim/etcd/watch/gateway_stream.h: a watch stream through the JSON gateway, on its own connection (docs/etcd/http.md).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/world.h"
#include "sim/node/client/http_response.h"

namespace sim::etcd::inline lockstep_internal {

// After either of the last two callbacks the stream makes no more calls. The listener may destroy the stream in those two.
class GatewayStreamListener {
 public:
  virtual void on_gateway_message(std::string_view message) = 0;  // a WatchResponse
  virtual void on_gateway_end() = 0;
  virtual void on_gateway_fault(const std::string& what) = 0;  // the member sent data that no client can parse

 protected:
  ~GatewayStreamListener() = default;
};

class GatewayStream final : private io::StreamHandler {
 public:
  enum class Form : bool {
    post,  // like curl: the body holds the requests sent before the connection opens, and later requests are lost
    web_socket,
  };
  // For `spelling`, see json_text.h. All references must outlive the stream.
  GatewayStream(const io::World& world, const io::Address& address, Form form, unsigned spelling, GatewayStreamListener& listener);

  void send(std::string_view request);  // a WatchRequest
  // Whether a request that is sent now reaches the member.
  bool reaches_member() const { return form_ != Form::post || !is_connected_; }
  void pause_receiving(bool is_paused) { stream_->pause_reading(is_paused); }

 private:
  void on_writable() override;
  void on_readable() override;
  void on_closed(const base::Error& /*why*/) override { end_soon(); }
  void on_end_of_turn();

  void flush();
  void end_soon();
  std::optional<std::string> next_line();
  std::optional<std::string> next_frame();

  const io::World& world_;
  const Form form_;
  const unsigned spelling_;
  GatewayStreamListener& listener_;
  bool is_connected_ = false;
  bool is_over_ = false;
  std::string fault_;
  std::string held_;  // a body, or frames that wait for the handshake
  std::string output_;
  std::string input_;
  HttpResponseReader answer_;
  unsigned pings_unanswered_ = 0;
  const std::unique_ptr<io::Stream> stream_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace sim::etcd

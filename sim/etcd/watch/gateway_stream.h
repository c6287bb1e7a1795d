// sim/etcd/watch/gateway_stream.h: a stream of the watch service through the JSON gateway, on a connection of its own (docs/etcd/http.md).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/world.h"
#include "sim/etcd/client/http_response.h"

namespace sim::etcd {

// After either of the last two the stream says nothing more, and in these it may be destroyed.
class GatewayStreamListener {
 public:
  virtual void on_gateway_message(std::string_view message) = 0;  // a WatchResponse
  virtual void on_gateway_end() = 0;
  virtual void on_gateway_fault(const std::string& what) = 0;  // the member has sent what no client can read

 protected:
  ~GatewayStreamListener() = default;
};

class GatewayStream final : private io::StreamHandler, private io::EndOfTurn {
 public:
  enum class Form : bool {
    post,  // as curl does it: the body has what is sent before the connection stands, and all that is sent later is lost
    web_socket,
  };
  // `spelling` is of json_text.h. All references outlive it.
  GatewayStream(const io::World& world, const io::Address& address, Form form, unsigned spelling, GatewayStreamListener& listener);
  ~GatewayStream() { world_.loop.forget(*this); }

  void send(std::string_view request);  // a WatchRequest
  void pause_receiving(bool is_paused) { stream_->pause_reading(is_paused); }

 private:
  void on_writable() override;
  void on_readable() override;
  void on_closed(const base::Error& /*why*/) override { end_soon(); }
  void on_end_of_turn() override;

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
};

}  // namespace sim::etcd

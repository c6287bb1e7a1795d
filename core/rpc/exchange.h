// core/rpc/exchange.h: the interface through which a server's HTTP/2 connection drives one request and its response (RFC 9113 §8.1).
//
// An exchange is either a gRPC call (call.h) or a plain HTTP request (http2_exchange.h).
#pragma once

#include <nghttp2/nghttp2.h>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace rpc::inline lockstep_internal {

class Exchange {
 public:
  std::int32_t stream_id() const { return stream_id_; }

  // Events from the HTTP/2 session, in this order.
  virtual void on_header(std::string_view name, std::string_view value) = 0;
  virtual void on_headers_end() = 0;  // also called after trailers
  virtual void on_data(std::string_view bytes) = 0;
  virtual void on_half_close() = 0;  // the client sends no more
  // The stream or its connection has closed. Notifies the handler that holds the call.
  virtual void on_gone() = 0;
  // No references to the exchange remain. Requires: on_gone() was called.
  virtual void retire() = 0;

  virtual bool is_half_closed() const = 0;  // by the client

  // Called after the input that opened the exchange. Most exchanges have responded by then and need no timer.
  virtual void arm_deadline() {}
  virtual void mind_request() = 0;  // starts the timeout of an incomplete request
  virtual void unpark() = 0;        // the connection can buffer responses again
  virtual void give_room() {}       // the output queue is empty, and a handler is waiting for that
  virtual void end_if_endless() {}  // for Drain::for_restart

  // The session reads from the response body.
  virtual ssize_t read_data(std::size_t length, std::uint32_t& flags) = 0;
  virtual std::string_view front(std::size_t length) const = 0;
  virtual void pop(std::size_t length) = 0;

  // Neighbours among the open streams of the connection, in the order of stream ids.
  Exchange* next = nullptr;
  Exchange* previous = nullptr;
  // Both are set by the connection before the first on_headers_end().
  std::size_t counted_bytes = 0;  // the memory counted for the exchange and its headers
  bool lacks_memory = false;      // it must refuse the request

 protected:
  ~Exchange() = default;

  // The source of the response body, for nghttp2.
  nghttp2_data_provider data_provider() {
    nghttp2_data_provider provider;
    provider.source.ptr = this;
    provider.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t*, std::size_t length, std::uint32_t* flags,
                                nghttp2_data_source* source,
                                void*) -> ssize_t { return static_cast<Exchange*>(source->ptr)->read_data(length, *flags); };
    return provider;
  }

  std::int32_t stream_id_ = 0;
};

}  // namespace rpc

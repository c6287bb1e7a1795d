// core/rpc/exchange.h: a request and its answer on an HTTP/2 connection of the server (RFC 9113 §8.1), as the connection sees them.
//
// It is a call (call.h) or a request for a page (http2_exchange.h).
#pragma once

#include <nghttp2/nghttp2.h>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace rpc {

class Exchange {
 public:
  virtual std::int32_t stream_id() const = 0;

  // What the session reports, in this order.
  virtual void on_header(std::string_view name, std::string_view value) = 0;
  virtual void on_headers_end() = 0;  // also that of trailers
  virtual void on_data(std::string_view bytes) = 0;
  virtual void on_half_close() = 0;  // the client sends no more
  // The stream is closed, or its connection is: whoever keeps the call is told.
  virtual void on_gone() = 0;
  // Nobody points to it any more. Requires: on_gone() was called.
  virtual void retire() = 0;

  virtual bool is_half_closed() const = 0;  // by the client

  // After the input that opened it: most are answered by then and need no timer.
  virtual void arm_deadline() {}
  virtual void mind_request() = 0;  // whose headers came alone, perhaps
  virtual void unpark() = 0;        // there is room for answers again
  virtual void give_room() {}       // the queue has run empty, and somebody cares

  // The session takes from the answer's body.
  virtual ssize_t read_data(std::size_t length, std::uint32_t& flags) = 0;
  virtual std::string_view front(std::size_t length) const = 0;
  virtual void pop(std::size_t length) = 0;

  // Neighbours among the open streams of the connection, in the order of stream ids.
  Exchange* next = nullptr;
  Exchange* previous = nullptr;
  // Both are set by the connection before the first on_headers_end().
  std::size_t counted_bytes = 0;  // what the ledger counts for the exchange itself and its headers
  bool lacks_memory = false;      // it must refuse the request

 protected:
  ~Exchange() = default;

  // For the session: where the body comes from.
  nghttp2_data_provider data_provider() {
    nghttp2_data_provider provider;
    provider.source.ptr = this;
    provider.read_callback = [](nghttp2_session*, std::int32_t, std::uint8_t*, std::size_t length, std::uint32_t* flags,
                                nghttp2_data_source* source,
                                void*) -> ssize_t { return static_cast<Exchange*>(source->ptr)->read_data(length, *flags); };
    return provider;
  }
};

}  // namespace rpc

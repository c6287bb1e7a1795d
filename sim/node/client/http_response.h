// sim/node/client/http_response.h: an incremental parser for one HTTP/1.1 response (RFC 9112).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sim::inline lockstep_internal {

class HttpResponseReader {
 public:
  // Consumes this response's bytes from the front of `input`. Skips an interim `100 Continue`.
  void take(std::string& input);

  int status() const { return status_; }  // 0 until the headers have arrived
  bool received_continue() const { return received_continue_; }
  // A response that switches protocols is complete after its headers.
  bool is_whole() const { return stage_ == Stage::whole; }
  bool is_malformed() const { return stage_ == Stage::malformed; }
  // Returns an empty string if the header is absent. `name` must be spelt exactly as the members spell it.
  std::string_view header(std::string_view name) const;
  // The body received so far, without chunk framing. The caller may remove bytes from it.
  std::string& body() { return body_; }

 private:
  enum class Stage : std::uint8_t { head, body, chunk_size, chunk, chunk_end, last_line, whole, malformed };
  bool step(std::string& input);  // returns false if it needs more bytes
  void on_head();

  Stage stage_ = Stage::head;
  int status_ = 0;
  bool received_continue_ = false;
  std::string head_;
  std::string body_;
  std::size_t left_ = 0;  // bytes left in the body or the current chunk
};

}  // namespace sim

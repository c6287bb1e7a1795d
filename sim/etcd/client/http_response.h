// sim/etcd/client/http_response.h: reads one answer of HTTP/1.1 as its bytes come (RFC 9112).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sim::etcd {

class HttpResponseReader {
 public:
  // Takes what belongs to this answer off the front of `input`. An interim `100 Continue` is passed over.
  void take(std::string& input);

  int status() const { return status_; }  // 0 until the head has come
  bool was_told_to_continue() const { return was_told_to_continue_; }
  // An answer that switches protocols is whole with its head.
  bool is_whole() const { return stage_ == Stage::whole; }
  bool is_malformed() const { return stage_ == Stage::malformed; }
  // Empty: the head has none of this name, spelt as members spell it.
  std::string_view header(std::string_view name) const;
  // As far as it has come, without the framing of chunks. The caller may take bytes out.
  std::string& body() { return body_; }

 private:
  enum class Stage : std::uint8_t { head, body, chunk_size, chunk, chunk_end, last_line, whole, malformed };
  bool step(std::string& input);  // false: more bytes have to come
  void on_head();

  Stage stage_ = Stage::head;
  int status_ = 0;
  bool was_told_to_continue_ = false;
  std::string head_;
  std::string body_;
  std::size_t left_ = 0;  // of the body, or of a chunk
};

}  // namespace sim::etcd

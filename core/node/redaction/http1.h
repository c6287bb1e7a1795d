// core/node/redaction/http1.h: redacts HTTP/1.1 requests (RFC 9112), and the messages of a WebSocket (RFC 6455) that one of them opens.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "core/node/redaction/query.h"
#include "core/node/redaction/redaction.h"

namespace node::redaction::inline lockstep_internal {

class WebSocketRedactor final : public io::Redactor {
 public:
  explicit WebSocketRedactor(Redaction& redaction) : redaction_(redaction), message_(redaction.open_body({})) {}
  void feed(std::span<char> bytes) override;

 private:
  void on_head_byte(std::uint8_t byte);
  void apply_mask(std::span<char> part) const;

  Redaction& redaction_;
  std::unique_ptr<io::Redactor> message_;  // may be null
  std::string head_;                       // the frame's header; its last four bytes are the mask
  std::uint64_t left_ = 0;
  std::uint64_t done_ = 0;
};

class Http1Redactor final : public io::Redactor {
 public:
  explicit Http1Redactor(Redaction& redaction) : redaction_(redaction), placeholder_(redaction.placeholder()) {}
  void feed(std::span<char> bytes) override;

 private:
  enum class Stage : std::uint8_t { request_line, headers, body, chunk_size, chunk, trailers, socket, lost };
  void on_letter(char& letter);
  void on_line();
  void on_header();
  bool is_kept(char letter) const;

  Redaction& redaction_;
  Placeholder& placeholder_;
  Stage stage_ = Stage::request_line;
  std::string name_;  // the header's name in lower case, once its colon has arrived
  std::string line_;  // its beginning, or that of the header's value; of a cookie, that of the last one
  std::uint64_t left_ = 0;
  bool is_chunked_ = false;
  bool wants_upgrade_ = false;
  QueryRedactor query_;
  std::unique_ptr<io::Redactor> body_;  // may be null
  WebSocketRedactor socket_{redaction_};
};

}  // namespace node::redaction

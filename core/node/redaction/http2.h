// core/node/redaction/http2.h: follows the frames of an HTTP/2 connection (RFC 9113), and passes their payloads to other redactors.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <span>

#include "core/node/redaction/hpack.h"
#include "core/node/redaction/redaction.h"

namespace node::redaction::inline lockstep_internal {

class Http2Redactor final : public io::Redactor {
 public:
  // Redacts what a client sends after its connection preface.
  explicit Http2Redactor(Redaction& redaction) : redaction_(redaction), headers_(redaction) {}
  // Redacts a connection that this member dialled. Only the responses to its first call are redacted.
  Http2Redactor(Redaction& redaction, std::unique_ptr<MessagesRedactor> first_call);

  void feed(std::span<char> bytes) override;

 private:
  enum class Stage : std::uint8_t { head, pad_length, payload };
  void begin_frame(const char* head);
  void feed_payload(std::span<char>& bytes);
  void end_frame();
  void begin_request(const Body& body);

  Redaction& redaction_;
  const bool is_of_caller_ = true;
  HeaderRedactor headers_;
  std::map<std::uint32_t, std::unique_ptr<io::Redactor>> bodies_;  // for the streams that need a redactor
  std::uint32_t newest_stream_ = 0;
  bool has_no_body_ = false;  // the request whose headers are coming

  Stage stage_ = Stage::head;
  std::array<char, 9> head_{};
  std::size_t head_size_ = 0;
  std::uint8_t type_ = 0;
  std::uint8_t flags_ = 0;
  std::uint32_t stream_ = 0;
  io::Redactor* target_ = nullptr;  // redacts the payload; null: it stays as it is
  std::uint64_t before_ = 0;        // bytes that are left of the frame: before the payload, of it, and behind it
  std::uint64_t payload_ = 0;
  std::uint64_t behind_ = 0;
};

}  // namespace node::redaction

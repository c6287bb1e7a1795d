// core/etcd/blanking/http1.h: blanks requests by HTTP/1.1 (RFC 9112), and the messages of a WebSocket (RFC 6455) that one of them opens.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "core/etcd/blanking/json.h"

namespace etcd::blanking {

class WebSocketBlanker final : public io::Blanker {
 public:
  explicit WebSocketBlanker(Filler& filler) : filler_(filler), json_(std::in_place, filler) {}
  void feed(std::span<char> bytes) override;

 private:
  void on_head_byte(std::uint8_t byte);
  void apply_mask(std::span<char> part) const;

  Filler& filler_;
  std::optional<JsonBlanker> json_;
  std::string head_;  // of the frame; its last four bytes are the mask
  std::uint64_t left_ = 0;
  std::uint64_t done_ = 0;
};

class Http1Blanker final : public io::Blanker {
 public:
  explicit Http1Blanker(Filler& filler) : filler_(filler) {}
  void feed(std::span<char> bytes) override;

 private:
  enum class Stage : std::uint8_t { request_line, headers, body, chunk_size, chunk, trailers, socket, lost };
  void on_letter(char& letter);
  void on_line();
  void on_header();
  bool is_kept(char letter) const;

  Filler& filler_;
  Stage stage_ = Stage::request_line;
  std::string name_;  // of the header, once its colon has come; in lower case
  std::string line_;  // its beginning, or that of the header's value; of a cookie, that of the last one
  std::uint64_t left_ = 0;
  bool is_chunked_ = false;
  bool wants_upgrade_ = false;
  std::optional<JsonBlanker> body_;
  WebSocketBlanker socket_{filler_};
};

}  // namespace etcd::blanking

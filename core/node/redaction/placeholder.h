// core/node/redaction/placeholder.h: the bytes that replace a secret or a value. A placeholder has the length of what it replaces.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "core/base/hash.h"

namespace node::redaction::inline lockstep_internal {

enum class Scope : bool { secrets, secrets_and_values };

enum class Fill : std::uint8_t {
  none,
  plain,   // all alike
  unique,  // for the hash of a password: the store writes a row again only if it has changed
};

// All redactors of one member share it.
class Placeholder {
 public:
  static constexpr char kLetter = 'A';  // valid in UTF-8, JSON, headers and base64

  explicit Placeholder(Scope scope) : scope_(scope) {}
  bool redacts_values() const { return scope_ == Scope::secrets_and_values; }

  void fill(Fill how, std::span<char> bytes) {
    if (how == Fill::none || bytes.empty()) return;
    has_redacted_ = true;
    if (how == Fill::plain) return std::fill(bytes.begin(), bytes.end(), kLetter);
    for (char& byte : bytes) {
      if (byte != '=') byte = static_cast<char>(kLetter + base::mix64(0, ++count_) % 26);
    }
  }
  void fill(Fill how, char& byte) { fill(how, std::span(&byte, 1)); }
  // The caller wipes bytes that the member could read. `why` is a literal.
  void give_up(std::string_view why) {
    has_redacted_ = true;
    if (obstacle_.empty()) obstacle_ = why;
  }

  void owe(std::uint64_t kilobytes) { unpaid_kilobytes_ += kilobytes; }
  std::uint64_t take_unpaid_kilobytes() { return std::exchange(unpaid_kilobytes_, 0); }

  bool has_redacted() const { return has_redacted_; }
  std::string_view obstacle() const { return obstacle_; }

 private:
  const Scope scope_;
  bool has_redacted_ = false;
  std::uint64_t count_ = 0;
  std::uint64_t unpaid_kilobytes_ = 0;
  std::string_view obstacle_;
};

// Takes up to `left` bytes from the front, and counts them off.
inline std::span<char> take_front(std::span<char>& bytes, std::uint64_t& left) {
  const std::span<char> front = bytes.first(std::min<std::uint64_t>(left, bytes.size()));
  bytes = bytes.subspan(front.size());
  left -= front.size();
  return front;
}

// Requires: there is one.
inline std::uint8_t take_byte(std::span<char>& bytes) {
  const auto byte = static_cast<std::uint8_t>(bytes.front());
  bytes = bytes.subspan(1);
  return byte;
}

}  // namespace node::redaction

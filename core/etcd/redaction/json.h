// core/etcd/redaction/json.h: redacts a JSON body by field name, whatever path it was sent to.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "core/etcd/redaction/message.h"
#include "io/redaction.h"

namespace etcd::redaction::inline lockstep_internal {

// If the body stops being valid JSON, for example because a shell removed the quotes, the rest of it is redacted.
class JsonRedactor final : public io::Redactor {
 public:
  explicit JsonRedactor(Placeholder& placeholder) : placeholder_(placeholder) {}
  void feed(std::span<char> bytes) override;

 private:
  enum class Holds : std::uint8_t { nothing, password, hash, value };
  void between_strings(char& letter);
  void in_string(char& letter);
  Holds behind_name() const;

  Placeholder& placeholder_;
  bool is_lost_ = false;
  bool is_in_string_ = false;
  bool is_behind_backslash_ = false;
  unsigned digits_left_ = 0;  // the digits that a \u escape still lacks
  Holds holds_ = Holds::nothing;
  std::string name_;  // the beginning of the last string, in lower case
};

}  // namespace etcd::redaction

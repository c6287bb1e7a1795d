// io/redaction.h: replaces secrets in a member's input with placeholders before the input is recorded (io/recording).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

namespace io::inline lockstep_internal {

// Redacts one byte stream in place, without holding bytes back, so the input may be split anywhere.
class Redactor {
 public:
  virtual ~Redactor() = default;
  virtual void feed(std::span<char> bytes) = 0;
};

// Creates the redactors for all streams of one member.
class Redaction {
 public:
  enum class Origin : bool { accepted, dialled };
  // This object must outlive the redactor.
  virtual std::unique_ptr<Redactor> open(Origin origin) = 0;
  // Whether any placeholder replaces data that the member may write out again.
  virtual bool has_redacted() const = 0;
  // The reason that bytes had to be wiped, which makes them unreadable for a replay. Empty if none were.
  virtual std::string_view obstacle() const = 0;
  // The redactors' work since the last call beyond one pass over the bytes, in units of Work::kilobyte (budget.h).
  virtual std::uint64_t take_unpaid_kilobytes() = 0;

 protected:
  ~Redaction() = default;
};

}  // namespace io

// io/redaction.h: puts fillers in place of the secrets in what a member reads, before a tape keeps it (io/recording).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

namespace io {

// Of one stream of bytes. It changes them where they stand and holds none back, so the pieces may be cut anywhere.
class Redactor {
 public:
  virtual ~Redactor() = default;
  virtual void feed(std::span<char> bytes) = 0;
};

// Of all streams of one member.
class Redaction {
 public:
  enum class Origin : bool { accepted, dialled };
  // This object outlives the blanker.
  virtual std::unique_ptr<Redactor> open(Origin origin) = 0;
  // Whether any filler stands for something that the member may write again.
  virtual bool has_redacted() const = 0;
  // Why bytes had to be wiped so that no member can read them; empty: none had.
  virtual std::string_view obstacle() const = 0;
  // What the blankers have done since the last call beyond one pass over the bytes, as so many of Work::kilobyte (budget.h).
  virtual std::uint64_t take_unpaid_kilobytes() = 0;

 protected:
  ~Redaction() = default;
};

}  // namespace io

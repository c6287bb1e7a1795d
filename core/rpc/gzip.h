// core/rpc/gzip.h: incremental gzip compression and decompression of one message at a time (RFC 1952).
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

struct z_stream_s;

namespace rpc::inline lockstep_internal {

struct InflateDelete {
  void operator()(z_stream_s* stream) const;
};
struct DeflateDelete {
  void operator()(z_stream_s* stream) const;
};

// Decompresses a message in steps of limited work. It never buffers more than `size_max`, whatever size the input claims.
class Gunzip {
 public:
  enum class Outcome : std::uint8_t {
    more,       // the work allowance ran out before the message ended
    whole,      // message() has it
    too_large,  // it is longer than `size_max`
    damaged,    // the input is not gzip, or is truncated
  };

  void begin(std::size_t size_max);
  // Consumes bytes from the front of `packed`, which holds the rest of the message. Each byte read or written is subtracted from `work`.
  Outcome run(std::string_view& packed, std::size_t& work);
  // Calls begin() and run() without a work limit. Returns false unless the outcome is `whole`.
  bool unpack(std::string_view packed, std::size_t size_max);
  std::string_view message() const { return message_; }  // until the next begin() or clear()
  // Clears the message, and keeps the buffer unless it is unusually large.
  void clear();

 private:
  std::unique_ptr<z_stream_s, InflateDelete> stream_;  // created for the first message
  std::string message_;
  std::string piece_;  // what one step writes
  std::size_t size_max_ = 0;
};

class Gzip {
 public:
  void begin();
  // Consumes bytes from the front of `part`, the next part of the message. Each byte is subtracted from `work`.
  void run(std::string_view& part, std::size_t& work);
  void end();
  std::string& packed() { return packed_; }  // the output so far; the caller may take it at any time

  // Compresses the parts as one message in one step. The result is valid until the next begin().
  std::string_view pack(std::initializer_list<std::string_view> parts);

 private:
  void step(int flush);

  std::unique_ptr<z_stream_s, DeflateDelete> stream_;  // created for the first message
  std::string packed_;
  std::string piece_;
};

}  // namespace rpc

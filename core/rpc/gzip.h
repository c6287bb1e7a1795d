// core/rpc/gzip.h: one message at a time, out of gzip and into it (RFC 1952).
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

struct z_stream_s;

namespace rpc {

struct InflateDelete {
  void operator()(z_stream_s* stream) const;
};
struct DeflateDelete {
  void operator()(z_stream_s* stream) const;
};

// Decompresses a message in pieces of work. However much the bytes claim to be, no more is kept than may be.
class Gunzip {
 public:
  enum class Outcome : std::uint8_t {
    more,       // the work that was allowed is done, and the message is not
    whole,      // message() has it
    too_large,  // it is longer than `size_max`
    damaged,    // these bytes are not gzip, or end too soon
  };

  void begin(std::size_t size_max);
  // Takes bytes off the front of `packed`, which has all that is left of the message. Each byte read or written costs one of `work`.
  Outcome run(std::string_view& packed, std::size_t& work);
  // Both at once, however long that takes. False: it is not whole.
  bool unpack(std::string_view packed, std::size_t size_max);
  std::string_view message() const { return message_; }  // until the next begin() or clear()
  // Empty, keeping a buffer of ordinary size.
  void clear();

 private:
  std::unique_ptr<z_stream_s, InflateDelete> stream_;  // made for the first message
  std::string message_;
  std::string piece_;  // what one step writes
  std::size_t size_max_ = 0;
};

class Gzip {
 public:
  void begin();
  // Takes bytes off the front of `part`, the next of the message. Each costs one of `work`.
  void run(std::string_view& part, std::size_t& work);
  void end();
  std::string& packed() { return packed_; }  // what has been written so far; may be taken out at any time

  // All of that: compresses the parts as one message. Valid until the next begin().
  std::string_view pack(std::initializer_list<std::string_view> parts);

 private:
  void step(int flush);

  std::unique_ptr<z_stream_s, DeflateDelete> stream_;  // likewise
  std::string packed_;
  std::string piece_;
};

}  // namespace rpc

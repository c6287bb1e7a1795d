// core/node/gateway/json_writer.h: writes serialized messages as JSON, as etcd's gateway does (behaviour reference §10.3).
//
// It reads the wire format directly and can stop after any piece. So a response of any size or depth needs neither a parsed copy nor its
// whole JSON in memory. No content makes it fail: invalid UTF-8 becomes U+FFFD.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>

namespace node::inline lockstep_internal {

// Appends `text` in quotes.
void append_json_text(std::string& out, std::string_view text);

// A copy continues independently from the same place.
class JsonWriter {
 public:
  // The message is the concatenation of `parts`, which outlive the writer. As in all our responses, the values of a repeated field must be
  // adjacent, and other fields occur once. Packed and fixed-width fields are not written: no response has one.
  JsonWriter(const google::protobuf::Descriptor& type, std::span<const std::string> parts);

  // Appends about `size` bytes, or the rest.
  void write(std::string& out, std::size_t size) { run(out, size, nullptr); }
  // Advances with about as much work, and returns how many bytes write() would have appended up to there.
  std::size_t measure(std::size_t size);
  bool is_done() const { return has_begun_ && levels_.empty(); }
  // So many of the first parts will not be read again.
  std::size_t parts_done() const { return part_; }

 private:
  struct Level {
    const google::protobuf::Descriptor* type;
    std::size_t end;                                          // position behind the message
    const google::protobuf::FieldDescriptor* last = nullptr;  // the field that was written last
  };

  // `skipped` is null, or counts base64 instead of encoding it.
  void run(std::string& out, std::size_t size, std::size_t* skipped);
  void write_field(std::string& out);
  void write_name(std::string& out, const google::protobuf::FieldDescriptor& field);
  void write_string(std::string& out, std::size_t size, std::size_t* skipped);
  std::string_view front();
  void consume_bytes(std::size_t size, std::string* into);
  std::uint64_t take_varint();

  std::span<const std::string> parts_;
  std::size_t part_ = 0;
  std::size_t offset_ = 0;     // in that part
  std::size_t position_ = 0;   // in the message
  std::vector<Level> levels_;  // open messages, outermost first
  bool has_begun_ = false;
  std::size_t string_left_ = 0;  // unread bytes of the current string or bytes field
};

}  // namespace node

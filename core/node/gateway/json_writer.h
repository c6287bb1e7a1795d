// core/node/gateway/json_writer.h: writes serialized messages as JSON, for both gateways and for the tools.
//
// It reads the wire format directly and can stop after any piece. So a message of any size needs neither a parsed copy nor its whole JSON
// in memory. Fields are written in the order of their numbers, and the entries of a map in that of their bytes.
//
// In etcd's style no content makes it fail, and invalid UTF-8 becomes U+FFFD. The values of a repeated field must be adjacent there, and
// other fields occur once. The standard style takes any encoding, and fails at a value that has no form in JSON.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/gateway/json_types.h"
#include "core/node/gateway/regular_fields.h"
#include "core/node/gateway/wire_input.h"

namespace node::inline lockstep_internal {

// A copy continues independently from the same place.
class JsonWriter {
 public:
  // `types` and the bytes outlive the writer. Only etcd's style takes several parts.
  JsonWriter(JsonTypes& types, const google::protobuf::Descriptor& type, std::span<const std::string> parts);
  JsonWriter(JsonTypes& types, const google::protobuf::Descriptor& type, std::string_view message);
  void allow_missing_fields() { allows_missing_fields_ = true; }

  // Appends about `size` bytes, or does about as much work.
  void write(std::string& out, std::size_t size) { run(out, size, nullptr); }
  // Advances with about as much work, and returns how many bytes write() would have appended up to there.
  std::size_t measure(std::size_t size);
  bool is_done() const { return type_ == nullptr && levels_.empty(); }
  // Not empty: it is done, and its output is of no use. A reason such as "its field owner.name is not UTF-8".
  const std::string& fault() const { return fault_; }
  // So many of the first parts will not be read again.
  std::size_t parts_done() const;

 private:
  struct Item {
    int number = 0;
    base::wire::WireType type{};
    std::uint64_t bits = 0;
    WireInput contents;
  };
  struct Place {
    int depth = 0;
    int any_depth = 0;
    int brace_count = 0;  // of the Any messages that end with this one
  };
  // An open message.
  struct Level {
    const JsonType* type = nullptr;
    Place place;
    WireInput rest;
    bool has_member = false;                                 // the "@type" of an Any
    const JsonField* last = nullptr;                         // the field that was written last
    std::size_t next = 0;                                    // the index of the first field behind that
    std::shared_ptr<const RegularFields> regular = nullptr;  // set if the message is irregular
    std::size_t next_regular = 0;                            // the index of the field that follows `rest`
  };
  // The standard style first checks that a message's fields are regular (regular_fields.h).
  struct Check {
    WireInput rest;
    const JsonField* last = nullptr;
    std::uint64_t oneofs = 0;  // a bit for each that has had a field
    MapKey last_key = {};
    bool is_regular = true;
  };

  static bool take_item(WireInput& input, Item& item);
  // `skipped` is null, or counts base64 instead of encoding it.
  void run(std::string& out, std::size_t size, std::size_t* skipped);
  void open_message(std::string& out, const JsonType& type, WireInput bytes, Place place, bool has_member = false);
  void open_any(std::string& out, std::string_view bytes, Place place);
  void check_field();
  void make_regular();
  bool take_regular_field();
  void write_field(std::string& out);
  // Returns false if it has opened a message, or has failed.
  bool write_absent_fields(std::string& out, std::size_t end);
  void write_opening(std::string& out, const JsonField& field);
  void write_value(std::string& out, const JsonField& field, const Item& item);
  void write_packed(std::string& out);
  void write_string(std::string& out, std::size_t size, std::size_t* skipped);
  void close_message(std::string& out);
  void fail(std::string reason);
  void fail_in_field(std::string_view what);
  void on_malformed();

  JsonTypes* types_;
  const JsonType* type_;  // null once it has begun
  WireInput message_;
  const std::string* first_part_ = nullptr;
  bool allows_missing_fields_ = false;
  std::vector<Level> levels_;  // outermost first
  // These belong to the innermost level.
  Check check_;
  WireInput string_;              // the unwritten bytes of the current string or bytes field
  WireInput packed_;              // likewise of a packed field
  std::size_t copied_bytes_ = 0;  // by all RegularFields
  std::string fault_;
};

}  // namespace node

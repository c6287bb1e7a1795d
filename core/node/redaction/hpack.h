// core/node/redaction/hpack.h: redacts tokens in the header blocks of one HTTP/2 connection (RFC 7541), and finds the path of each request.
//
// A library's decoder cannot do this, because it reports a value only once the value is complete. This one decodes only new names and
// paths. A placeholder is a literal without Huffman coding, as long as the coded token. It is never longer than the decoded token, so a
// replaying member's dynamic table keeps at least the same entries, and indices count from the newest.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/node/redaction/query.h"
#include "core/node/redaction/redaction.h"

namespace node::redaction::inline lockstep_internal {

class HeaderRedactor final : public io::Redactor {
 public:
  explicit HeaderRedactor(Redaction& redaction) : redaction_(redaction), placeholder_(redaction.placeholder()) {}
  void feed(std::span<char> bytes) override;
  // Returns the kind of body that the latest `:path` implies, and forgets it.
  Body take_body() { return std::exchange(body_, {}).value_or(Body()); }

 private:
  enum class Name : std::uint8_t { secret, path, other };
  struct Field {
    Name name = Name::secret;  // also of an index that the table does not have
    Body body = {};            // set if the field is a path
  };
  enum class Stage : std::uint8_t { field, string_head, number, string };
  enum class Number : std::uint8_t { index, name_index, table_size, length };
  static constexpr std::size_t kTableMax = 128;  // 4096 bytes, at 32 for each entry

  Field at(std::uint64_t index) const;
  void walk(std::span<char> bytes);
  std::span<char> behind_indexed_fields(std::span<char> bytes);
  void on_field(std::uint8_t byte);
  void begin_number(Number what, std::uint8_t byte, unsigned mask);
  void on_number();
  void on_string();
  void redact_path(std::span<char> part);
  Field meaning_of_text();

  const Redaction& redaction_;
  Placeholder& placeholder_;
  std::array<Field, kTableMax> table_{};  // a ring
  std::uint64_t added_ = 0;
  std::vector<std::pair<std::string, Field>> known_;  // by text_: some clients spell the path out in each request
  std::optional<Body> body_;

  // Many clients send one block again and again. Bytes that hold no secret and add nothing to the table need no second look.
  struct Repeatable {
    std::string bytes;
    std::optional<Body> body;
  };
  Repeatable last_;             // empty since the table has changed
  bool is_repeatable_ = false;  // the bytes that are being fed

  Stage stage_ = Stage::field;
  Number reading_ = Number::index;
  std::uint64_t number_ = 0;  // within a string, the number of its bytes that are left
  unsigned shift_ = 0;
  Field field_;
  QueryRedactor query_;
  bool is_to_add_ = false;
  bool is_at_name_ = false;
  // Holds a header name or a path as it was sent: its length with the Huffman flag, and its encoded bytes. No name or path that matters is
  // longer.
  std::array<char, 127> text_{};
  std::size_t text_size_ = 0;
};

}  // namespace node::redaction

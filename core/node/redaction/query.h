// core/node/redaction/query.h: redacts the values in a URL's query string, except for the parameters that the server reads.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "core/node/redaction/placeholder.h"

namespace node::redaction::inline lockstep_internal {

// Redacts the query of one request line, or of one `:path` header.
class QueryRedactor {
 public:
  void feed(std::span<char> text, Placeholder& placeholder);
  // Redacts text in HPACK's Huffman code, of which `bytes_after` more bytes follow. Everything from the first secret on is replaced,
  // because the lengths of the codes would reveal too much.
  void feed_huffman(std::span<char> bytes, std::uint64_t bytes_after, Placeholder& placeholder);
  bool has_query() const { return part_ != Part::path; }

 private:
  enum class Part : std::uint8_t { path, name, value, secret };

  void on_letter(char letter);
  bool is_read_by_server() const;
  void on_bit(unsigned bit);

  Part part_ = Part::path;
  std::string name_;

  // The incomplete Huffman code.
  unsigned length_ = 0;
  unsigned rank_ = 0;     // among the codes and prefixes of that length
  unsigned shorter_ = 0;  // how many codes are shorter
  std::optional<unsigned> filled_bits_;
};

}  // namespace node::redaction

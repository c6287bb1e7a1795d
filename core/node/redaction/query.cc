#include "core/node/redaction/query.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace node::redaction::inline lockstep_internal {

namespace {

// Every name that an endpoint passes to rpc::HttpRequest::parameter(). A replay needs their values.
constexpr std::array<std::string_view, 8> kReadParameters = {"debug",   "exclude",      "from",  "prefix",
                                                             "seconds", "serializable", "table", "verbose"};
constexpr std::size_t kParameterNameMax = 16;

// RFC 7541, appendix B. The code is canonical, so the number of codes of each length defines it. Longer codes than these letters' have no
// meaning in a query.
constexpr std::array<std::uint8_t, 31> kCodesOfLength = {0, 0, 0, 0, 0, 10, 26, 32, 6,  0, 5,  3,  2,  6, 2, 3,
                                                         0, 0, 0, 3, 8, 13, 26, 29, 12, 4, 15, 19, 29, 0, 4};
constexpr std::string_view kLettersByCode = "012aceiost %-./3456789=A_bdfghlmnpru:BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz&*,;XZ!\"()?";
constexpr std::uint64_t kHuffmanBytesPerKilobyte = 16;  // decoding them takes as long as copying a kilobyte

}  // namespace

bool QueryRedactor::is_read_by_server() const { return std::ranges::find(kReadParameters, name_) != kReadParameters.end(); }

void QueryRedactor::on_letter(char letter) {
  if (letter == (part_ == Part::path ? '?' : '&') || (letter == ' ' && has_query())) {
    part_ = Part::name;
    name_.clear();
  } else if (part_ == Part::name && letter == '=') {
    part_ = is_read_by_server() ? Part::value : Part::secret;
  } else if (part_ == Part::name && name_.size() < kParameterNameMax) {
    name_.push_back(letter);
  }
}

void QueryRedactor::feed(std::span<char> text, Placeholder& placeholder) {
  for (char& letter : text) {
    const bool was_secret = part_ == Part::secret;
    on_letter(letter);
    if (was_secret && part_ == Part::secret) placeholder.fill(Fill::plain, letter);
  }
}

void QueryRedactor::on_bit(unsigned bit) {
  rank_ = rank_ << 1U | bit;
  const unsigned count = kCodesOfLength[++length_];
  if (rank_ >= count) {
    rank_ -= count;
    shorter_ += count;
    return;
  }
  on_letter(shorter_ + rank_ < kLettersByCode.size() ? kLettersByCode[shorter_ + rank_] : '~');
  length_ = rank_ = shorter_ = 0;
}

// The placeholder is a run of `X`, whose code is 11111100. Ones pad the last byte.
void QueryRedactor::feed_huffman(std::span<char> bytes, std::uint64_t bytes_after, Placeholder& placeholder) {
  placeholder.owe(bytes.size() / kHuffmanBytesPerKilobyte);
  std::uint64_t bits_left = 8 * (bytes.size() + bytes_after);
  for (char& byte : bytes) {
    unsigned written = 0;
    for (unsigned shift = 8; shift-- > 0; --bits_left) {
      unsigned bit = static_cast<unsigned>(static_cast<std::uint8_t>(byte) >> shift) & 1U;
      on_bit(bit);
      if (filled_bits_) {
        const unsigned place = (*filled_bits_)++ % 8;
        bit = place < 6 || place + bits_left < 8 ? 1 : 0;
        if (is_read_by_server()) placeholder.give_up("a query string has a parameter that a replay needs after one that is redacted");
      } else if (part_ == Part::secret) {
        filled_bits_ = 0;
      }
      written |= bit << shift;
    }
    if (filled_bits_) placeholder.fill(Fill::plain, byte);  // notes that something is redacted
    byte = static_cast<char>(written);
  }
}

}  // namespace node::redaction

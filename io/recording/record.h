// io/recording/record.h: one record of a recording, and its encoding (docs/formats/flight.md).
//
// All records have the same fields, so a tool can read and rewrite a recording without running the member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/varint.h"
#include "io/recording/entry.h"

namespace io::recording::inline lockstep_internal {

struct Record {
  Entry entry = Entry::end;
  std::uint64_t object = 0;   // the stream, timer or queue; for a file, the offset
  std::uint64_t asked = 0;    // a call's argument, such as a length; for an input, the kilobytes charged to the turn
  std::uint64_t number = 0;   // the result or the input, as a number
  std::string_view bytes{};   // the result or the input, as bytes
  std::uint32_t content = 0;  // a hash of what the member wrote; 0: none was kept
};

// Removes a record from the front of `bytes`. Returns nothing if the bytes end first or are malformed.
std::optional<Record> take_record(std::string_view& bytes);

// A sequence of encoded records. A signal handler on the appending thread sees only whole records, after `edit` has been applied.
class RecordBuffer {
 public:
  // `edit` may change the copy of the record's bytes. Inlined, so that fields which the caller leaves at 0 cost nothing.
  template <typename Edit>
  [[gnu::always_inline]] void add(const Record& record, const Edit& edit) {
    constexpr std::size_t kHeadBytesMax = 2 + 5 * base::kVarintBytesMax;
    if (room_.size() - size_ < kHeadBytesMax + record.bytes.size()) grow(kHeadBytesMax + record.bytes.size());
    char* const begin = room_.data() + size_;
    char* at = begin + 2;
    unsigned present = 0;
    field(at, present, 0, record.object);
    field(at, present, 1, record.asked);
    field(at, present, 2, record.number);
    field(at, present, 3, record.content);
    field(at, present, 4, record.bytes.size());
    begin[0] = static_cast<char>(record.entry);
    begin[1] = static_cast<char>(present);
    if (!record.bytes.empty()) {
      std::memcpy(at, record.bytes.data(), record.bytes.size());
      edit(std::span(at, record.bytes.size()));
    }
    size_ += static_cast<std::size_t>(at - begin) + record.bytes.size();
  }
  [[gnu::always_inline]] void add(const Record& record) {
    add(record, [](std::span<char> /*bytes*/) {});
  }

  std::string_view bytes() const { return {room_.data(), size_}; }
  void clear() { size_ = 0; }

 private:
  [[gnu::always_inline]] static void field(char*& at, unsigned& present, unsigned bit, std::uint64_t value) {
    if (value == 0) return;
    present |= 1U << bit;
    at = base::put_varint(at, value);
  }
  void grow(std::size_t more);

  std::vector<char> room_;
  std::size_t size_ = 0;
};

}  // namespace io::recording

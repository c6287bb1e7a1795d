// Fuzzes what a recording member reads: the placeholders must be the same however the input is split.
//
// The first byte chooses what is redacted and which side dialled, the second where the input is split.
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "core/base/assert.h"
#include "core/etcd/redaction/redaction.h"

namespace {

std::string redacted(std::string bytes, std::uint8_t choice, std::uint64_t piece_bytes) {
  etcd::redaction::Redaction redaction(static_cast<etcd::redaction::Scope>(choice & 1U));
  const std::unique_ptr<io::Redactor> redactor = redaction.open(static_cast<io::Redaction::Origin>(choice >> 1U & 1U));
  for (std::span<char> rest(bytes); !rest.empty();) {
    std::uint64_t left = piece_bytes;
    redactor->feed(etcd::redaction::take_front(rest, left));
  }
  return bytes;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::string bytes(data + 2, data + size);
  ASSERT(redacted(bytes, data[0], UINT64_MAX) == redacted(bytes, data[0], data[1] + 1U));
  return 0;
}

#include "sim/etcd/text/wire_field.h"

#include "core/base/varint.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

struct Field {
  std::uint64_t value = 0;
  std::string_view bytes;
};

Field find_field(std::string_view message, std::uint64_t number) {
  constexpr std::uint64_t kVarint = 0;
  constexpr std::uint64_t kBytes = 2;
  while (const std::optional<std::uint64_t> tag = base::take_varint(message)) {
    const std::uint64_t type = *tag & 7U;
    const std::optional<std::uint64_t> value = base::take_varint(message);
    if ((type != kVarint && type != kBytes) || !value) return {};
    Field field{*value, {}};
    if (type == kBytes) {
      if (field.value > message.size()) return {};
      field.bytes = message.substr(0, field.value);
      message.remove_prefix(field.value);
    }
    if (*tag >> 3U == number) return field;
  }
  return {};
}

}  // namespace

std::int64_t number_field(std::string_view message, std::uint64_t number) {
  const Field field = find_field(message, number);
  return field.bytes.data() == nullptr ? static_cast<std::int64_t>(field.value) : 0;
}

std::string_view bytes_field(std::string_view message, std::uint64_t number) { return find_field(message, number).bytes; }

}  // namespace sim::etcd

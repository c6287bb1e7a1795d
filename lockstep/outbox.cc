#include "lockstep/outbox.h"

#include <cstdint>
#include <exception>

namespace lockstep::detail {

namespace {

using OutboxRowKey = std::pair<std::uint64_t, std::uint64_t>;
using OutboxRowValue = std::pair<std::string, std::string>;

}  // namespace

std::optional<OutboxRow> decode_outbox_row(std::string_view value) {
  OutboxRowValue parts;
  if (!decode(value, parts)) return std::nullopt;
  return OutboxRow{std::move(parts.first), std::move(parts.second)};
}

Result<std::string> run_outside_handlers(const std::function<Result<std::string>()>& function) {
  const OutsideHandlers outside;
  try {
    return function();
  } catch (const std::exception& exception) {
    return Error{Code::internal, std::string("the function threw an exception: ") + exception.what()};
  } catch (...) {
    return Error{Code::internal, "the function threw an exception"};
  }
}

RawOutbox::RawOutbox(Service* service, std::string name, std::string (*row_text)(std::string_view), Shape (*request_shape)())
    : RawTable(service, {.name = std::move(name),
                         .key_text = bytes_text<OutboxRowKey>,
                         .value_text = row_text,
                         .key_shape = shape_of<OutboxRowKey>,
                         .value_shape = request_shape}) {}

std::string RawOutbox::add_encoded(const std::string& request) {
  const Write& at = writer();
  const OutboxRowKey row(at.index, at.effects->request_count++);
  std::string key;
  for (int shift = 60; shift >= 0; shift -= 4) key.push_back("0123456789abcdef"[(at.effects->origin >> shift) & 15U]);
  key += "-" + std::to_string(row.first) + "-" + std::to_string(row.second);
  put_row(encode(row), encode(OutboxRowValue(key, request)));
  return key;
}

}  // namespace lockstep::detail

#include "core/service/inspect/datum.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/time_util.h>

#include <memory>
#include <ratio>
#include <utility>

#include "core/node/gateway/json_number.h"
#include "core/node/gateway/json_time.h"

namespace service::inline lockstep_internal {

namespace {

using google::protobuf::util::TimeUtil;
using lockstep::detail::Encoding;

bool take_data(const Shape& shape, std::string_view& in, bool is_last, std::vector<Datum>& data) {
  switch (shape.kind) {
    case Shape::Kind::nothing: return true;
    case Shape::Kind::unknown: return false;
    case Shape::Kind::string: return Encoding<std::string>::take(in, data.emplace_back(Datum{&shape}).bytes, is_last);
    case Shape::Kind::message:  // nothing follows one
      data.push_back({&shape, 0, std::string(std::exchange(in, {}))});
      return true;
    case Shape::Kind::tuple:
      for (const Shape& element : shape.elements) {
        if (!take_data(element, in, is_last && &element == &shape.elements.back(), data)) return false;
      }
      return true;
    case Shape::Kind::boolean:
    case Shape::Kind::integer:
    case Shape::Kind::enumeration:
    case Shape::Kind::duration:
    case Shape::Kind::date: break;
  }
  std::uint64_t number = 0;
  if (!lockstep::detail::take_number(in, number)) return false;
  data.push_back({&shape, shape.is_signed ? number ^ Encoding<std::int64_t>::kSign : number});
  return is_in_range(shape, data.back().number);
}

template <typename Time>
std::string formatted_time(node::JsonTime parts) {
  Time time;
  time.set_seconds(parts.seconds);
  time.set_nanos(parts.nanos);
  return TimeUtil::ToString(time);
}

std::string unit_text(const Shape& shape) {
  if (shape.seconds_per_unit != 1) return "multiples of " + std::to_string(shape.seconds_per_unit) + " seconds";
  if (shape.units_per_second == 1) return "whole seconds";
  return shape.units_per_second == 1000 ? "whole milliseconds" : "multiples of 1/" + std::to_string(shape.units_per_second) + " second";
}

// nullopt: JSON has no form for this time.
std::optional<node::JsonTime> json_time_of(const Datum& datum) {
  const Shape& shape = *datum.shape;
  const bool is_date = shape.kind == Shape::Kind::date;
  std::int64_t units = datum.signed_number() / shape.units_per_second;
  std::int64_t fraction = datum.signed_number() % shape.units_per_second;
  // A Timestamp's fraction is never negative.
  if (is_date && fraction < 0) {
    --units;
    fraction += shape.units_per_second;
  }
  node::JsonTime time{0, static_cast<std::int32_t>(fraction * (std::giga::num / shape.units_per_second))};
  if (__builtin_mul_overflow(units, shape.seconds_per_unit, &time.seconds)) return std::nullopt;
  return (is_date ? node::is_json_date(time) : node::is_json_duration(time)) ? std::optional(time) : std::nullopt;
}

}  // namespace

std::optional<std::vector<Datum>> decode_data(const Shape& shape, std::string_view bytes) {
  std::vector<Datum> data;
  if (!take_data(shape, bytes, true, data) || !bytes.empty()) return std::nullopt;
  return data;
}

std::optional<std::string_view> second_of_pair(const Shape& pair, std::string_view bytes) {
  std::vector<Datum> first;
  return take_data(pair.elements.front(), bytes, false, first) ? std::optional(bytes) : std::nullopt;
}

bool is_decodable(const Shape& shape, std::string_view bytes) {
  const std::optional<std::vector<Datum>> data = decode_data(shape, bytes);
  if (!data || data->empty() || data->back().shape->kind != Shape::Kind::message) return data.has_value();
  const std::unique_ptr<google::protobuf::Message> message(data->back().shape->prototype->New());
  return lockstep::detail::parse_message(data->back().bytes, *message);
}

bool is_in_range(const Shape& shape, std::uint64_t number) {
  if (shape.bits >= 64 || shape.kind == Shape::Kind::enumeration) return true;
  const std::uint64_t above_lowest = shape.is_signed ? number + (std::uint64_t{1} << (shape.bits - 1)) : number;
  return above_lowest >> shape.bits == 0;
}

std::string enumerator_name(const Datum& datum) {
  if (datum.shape->enumerators == nullptr || !std::in_range<int>(datum.signed_number())) return {};
  const google::protobuf::EnumValueDescriptor* const value = datum.shape->enumerators->FindValueByNumber(static_cast<int>(datum.number));
  return value == nullptr ? std::string() : std::string(value->name());
}

bool is_far_time(const Datum& datum) {
  return (datum.shape->kind == Shape::Kind::date || datum.shape->kind == Shape::Kind::duration) && !json_time_of(datum);
}

std::string time_text(const Datum& datum) {
  const std::optional<node::JsonTime> time = json_time_of(datum);
  if (!time) return std::to_string(datum.signed_number());
  return datum.shape->kind == Shape::Kind::date ? formatted_time<google::protobuf::Timestamp>(*time)
                                                : formatted_time<google::protobuf::Duration>(*time);
}

base::Result<std::int64_t> parse_time(const Shape& shape, const std::string& text) {
  const std::optional<std::int64_t> count = node::exact_integer_of<std::int64_t>(text);
  if (count && time_text({&shape, static_cast<std::uint64_t>(*count)}) == text) return *count;

  const base::Result<node::JsonTime> time = shape.kind == Shape::Kind::date ? node::parse_json_date(text) : node::parse_json_duration(text);
  if (!time) return base::fail(time.error());
  const std::int64_t unit_nanoseconds = std::giga::num / shape.units_per_second;
  if (time->seconds % shape.seconds_per_unit != 0 || time->nanos % unit_nanoseconds != 0)
    return base::fail(base::Code::invalid, "\"" + text + "\" is too precise, because the table has " + unit_text(shape) + "; round it");

  // The earliest time of a type has a positive fraction, so its whole seconds alone would overflow.
  const std::int64_t carry = time->seconds < 0 && time->nanos > 0 ? 1 : 0;
  const std::int64_t fraction = time->nanos / unit_nanoseconds - carry * shape.units_per_second;
  std::int64_t units = 0;
  if (__builtin_mul_overflow(time->seconds / shape.seconds_per_unit + carry, shape.units_per_second, &units) ||
      __builtin_add_overflow(units, fraction, &units))
    return base::fail(base::Code::invalid, "\"" + text + "\" is out of range for the table's type");
  return units;
}

}  // namespace service

#include "core/service/inspect/datum.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/time_util.h>

#include <memory>
#include <ratio>
#include <utility>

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
std::string formatted_time(std::int64_t seconds, std::int64_t nanoseconds) {
  Time time;
  time.set_seconds(seconds);
  time.set_nanos(static_cast<std::int32_t>(nanoseconds));
  return TimeUtil::ToString(time);
}

template <typename Time>
std::optional<std::int64_t> parsed_units(const Shape& shape, const std::string& text) {
  Time time;
  if (!TimeUtil::FromString(text, &time)) return std::nullopt;
  const std::int64_t unit_nanoseconds = std::giga::num / shape.units_per_second;
  if (time.seconds() % shape.seconds_per_unit != 0 || time.nanos() % unit_nanoseconds != 0) return std::nullopt;
  std::int64_t units = 0;
  if (__builtin_mul_overflow(time.seconds() / shape.seconds_per_unit, shape.units_per_second, &units)) return std::nullopt;
  if (__builtin_add_overflow(units, time.nanos() / unit_nanoseconds, &units)) return std::nullopt;
  return units;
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

std::string time_text(const Datum& datum) {
  const Shape& shape = *datum.shape;
  const bool is_date = shape.kind == Shape::Kind::date;
  const std::int64_t units = datum.signed_number();
  std::int64_t seconds = 0;
  if (__builtin_mul_overflow(units / shape.units_per_second, shape.seconds_per_unit, &seconds)) return std::to_string(units);
  std::int64_t nanoseconds = units % shape.units_per_second * (std::giga::num / shape.units_per_second);
  // A Timestamp's fraction is never negative.
  if (is_date && nanoseconds < 0) {
    --seconds;
    nanoseconds += std::giga::num;
  }
  const std::int64_t lowest = is_date ? std::int64_t{TimeUtil::kTimestampMinSeconds} : std::int64_t{TimeUtil::kDurationMinSeconds};
  const std::int64_t highest = is_date ? std::int64_t{TimeUtil::kTimestampMaxSeconds} : std::int64_t{TimeUtil::kDurationMaxSeconds};
  if (seconds < lowest || seconds > highest) return std::to_string(units);
  return is_date ? formatted_time<google::protobuf::Timestamp>(seconds, nanoseconds)
                 : formatted_time<google::protobuf::Duration>(seconds, nanoseconds);
}

std::optional<std::int64_t> parse_time(const Shape& shape, const std::string& text) {
  if (shape.kind == Shape::Kind::date) return parsed_units<google::protobuf::Timestamp>(shape, text);
  // Protobuf misreads a fraction of more than nine digits.
  const std::size_t point = text.find('.');
  if (point != std::string::npos && text.size() - point > std::string_view(".123456789s").size()) return std::nullopt;
  return parsed_units<google::protobuf::Duration>(shape, text);
}

}  // namespace service

// core/service/inspect/datum.h: decodes a key or a value by its shape, as lockstep/encoding.h does by its type.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "lockstep/shape.h"

namespace service::inline lockstep_internal {

using lockstep::detail::Shape;

// One part of a key or a value that is no tuple.
struct Datum {
  const Shape* shape = nullptr;
  std::uint64_t number = 0;  // a signed number has the same bits
  std::string bytes = {};    // the bytes of a string, or of a message that is not checked yet

  std::int64_t signed_number() const { return static_cast<std::int64_t>(number); }
};

// Returns the parts from left to right, through nested tuples. They point into `shape`. nullopt: the bytes do not fit it.
std::optional<std::vector<Datum>> decode_data(const Shape& shape, std::string_view bytes);

// The bytes of a pair behind its first element. nullopt: that element does not fit its shape.
std::optional<std::string_view> second_of_pair(const Shape& pair, std::string_view bytes);
// Whether a handler could read the bytes, including a message in them.
bool is_decodable(const Shape& shape, std::string_view bytes);

// Whether a boolean or an integer of this shape can have the value.
bool is_in_range(const Shape& shape, std::uint64_t number);

// The name of an enumeration's value, or an empty string if it has none.
std::string enumerator_name(const Datum& datum);

// Whether it is a duration or a date beyond the 10 000 years for which protobuf's JSON has a form.
bool is_far_time(const Datum& datum);
// A duration or a date as protobuf's JSON has it: `1.500s`, `2030-01-31T12:00:00Z`. A far time is the number of its units.
std::string time_text(const Datum& datum);
// The reverse, which returns the number of units. `invalid` says why the text is no time of this shape.
base::Result<std::int64_t> parse_time(const Shape& shape, const std::string& text);

}  // namespace service

// core/node/gateway/json_time.h: parses and writes the dates and durations of protobuf's JSON mapping.
//
// Protobuf's own TimeUtil is not used, because it reads the year 27 from `27-03-01` and accepts dates that it cannot print.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace node::inline lockstep_internal {

// The fields of a google.protobuf.Timestamp or Duration.
struct JsonTime {
  std::int64_t seconds = 0;
  std::int32_t nanos = 0;
};

// Whether JSON has a form for the time: a date of the years 1 to 9999, or a duration of up to 10 000 years whose parts have one sign.
bool is_json_date(JsonTime time);
bool is_json_duration(JsonTime time);

// These append such a time in quotes, with 0, 3, 6 or 9 digits of a fraction.
void append_json_date(std::string& out, JsonTime time);
void append_json_duration(std::string& out, JsonTime time);

// Reads RFC 3339, also with a space for the `T` or an offset without a colon. A date without a time zone is refused. Each error is
// `invalid`, and says what to write.
base::Result<JsonTime> parse_json_date(std::string_view text);
// The same, but it ignores the digits after the nanoseconds.
base::Result<JsonTime> parse_truncated_json_date(std::string_view text);
// Reads seconds, such as `-1.5s`.
base::Result<JsonTime> parse_json_duration(std::string_view text);

}  // namespace node

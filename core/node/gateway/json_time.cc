#include "core/node/gateway/json_time.h"

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <optional>
#include <string>

#include "core/base/number.h"
#include "core/node/gateway/json_tree.h"

namespace node::inline lockstep_internal {
namespace {

constexpr std::int64_t kJsonDateSecondsMin = -62'135'596'800;  // 0001-01-01T00:00:00Z
constexpr std::int64_t kJsonDateSecondsMax = 253'402'300'799;  // 9999-12-31T23:59:59Z
constexpr std::int64_t kJsonDurationSecondsMax = 315'576'000'000;
constexpr std::int32_t kJsonNanosMax = 999'999'999;

// Consumes a text from the left. After a mismatch the results are meaningless, and is_at_end() is false.
class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_(text) {}

  bool is_at_end() const { return is_valid_ && rest_.empty(); }
  bool has_lost_digits() const { return has_lost_digits_; }

  // Consumes one of the characters, if it comes next.
  bool take(std::string_view characters) {
    if (rest_.empty() || characters.find(rest_.front()) == std::string_view::npos) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(std::string_view characters) { is_valid_ = take(characters) && is_valid_; }

  std::int64_t number(std::size_t digits_min, std::size_t digits_max, std::int64_t highest) {
    const std::string_view digits = take_digits();
    const std::optional<std::int64_t> value = base::parse_number<std::int64_t>(digits);
    is_valid_ = is_valid_ && value && digits.size() >= digits_min && digits.size() <= digits_max && *value <= highest;
    return is_valid_ ? value.value_or(0) : 0;
  }

  // Reads the fraction of a second, if there is one.
  std::int32_t nanos() {
    constexpr std::size_t kDigits = 9;
    const std::string_view digits = take(".") ? take_digits() : std::string_view();
    has_lost_digits_ = digits.find_first_not_of('0', kDigits) != std::string_view::npos;
    std::int32_t value = 0;
    for (std::size_t i = 0; i < kDigits; ++i) value = 10 * value + (i < digits.size() ? digits[i] - '0' : 0);
    return value;
  }

  // Reads `Z` or an offset such as `-05:00`, `-0500` or `-05`, and returns how many seconds that zone is ahead of UTC.
  std::int64_t zone() {
    if (take("Zz")) return 0;
    const bool is_west = take("-");
    if (!is_west) expect("+");
    std::int64_t minutes = 0;
    if (rest_.find(':') != std::string_view::npos) {
      minutes = 60 * number(1, 2, 23);
      expect(":");
      minutes += number(1, 2, 59);
    } else {
      const std::int64_t digits = rest_.size() == 2 ? 100 * number(2, 2, 23) : number(4, 4, 2359);
      is_valid_ = is_valid_ && digits % 100 < 60;
      minutes = 60 * (digits / 100) + digits % 100;
    }
    return is_west ? -60 * minutes : 60 * minutes;
  }

 private:
  std::string_view take_digits() {
    const std::string_view digits = rest_.substr(0, rest_.find_first_not_of("0123456789"));
    rest_.remove_prefix(digits.size());
    return digits;
  }

  std::string_view rest_;
  bool is_valid_ = true;
  bool has_lost_digits_ = false;
};

std::unexpected<base::Error> bad_json_time(std::string_view text, std::string_view why) {
  return base::fail(base::Code::invalid, "\"" + json_excerpt(text) + "\" " + std::string(why));
}

constexpr std::string_view kFinerThanNanoseconds = "is more precise than a nanosecond; round it to nine digits";

base::Result<JsonTime> parse_date_text(std::string_view text, bool truncates) {
  TimeScanner in(text);
  const std::chrono::year year(static_cast<int>(in.number(4, 4, 9999)));
  in.expect("-");
  const std::chrono::month month(static_cast<unsigned>(in.number(1, 2, 12)));
  in.expect("-");
  const std::chrono::day day(static_cast<unsigned>(in.number(1, 2, 31)));
  in.expect("Tt ");
  std::int64_t seconds = 3600 * in.number(1, 2, 23);
  in.expect(":");
  seconds += 60 * in.number(1, 2, 59);
  in.expect(":");
  seconds += in.number(1, 2, 59);
  const std::int32_t nanos = in.nanos();
  if (in.is_at_end()) return bad_json_time(text, "has no time zone; append Z for UTC, or an offset such as +01:00");
  seconds -= in.zone();

  const std::chrono::year_month_day date(year, month, day);
  if (!in.is_at_end() || !date.ok() || year == std::chrono::year(0))
    return bad_json_time(text, R"(is not a date like "2030-01-31T12:00:00Z")");
  if (in.has_lost_digits() && !truncates) return bad_json_time(text, kFinerThanNanoseconds);
  const JsonTime time{std::chrono::sys_seconds(std::chrono::sys_days(date)).time_since_epoch().count() + seconds, nanos};
  if (!is_json_date(time)) return bad_json_time(text, "is outside the years 1 to 9999 in UTC; the last date is 9999-12-31T23:59:59Z");
  return time;
}

void append_digits(std::string& out, char before, std::int64_t number, std::size_t width) {
  out.append(1, before).append(width, '0');
  for (auto digit = out.rbegin(); number > 0; ++digit, number /= 10) *digit = static_cast<char>('0' + number % 10);
}

void append_fraction(std::string& out, std::int32_t nanos) {
  std::size_t width = 9;
  for (; width > 0 && nanos % 1000 == 0; width -= 3) nanos /= 1000;
  if (width > 0) append_digits(out, '.', nanos, width);
}

}  // namespace

void append_json_date(std::string& out, JsonTime time) {
  const std::chrono::sys_seconds moment{std::chrono::seconds(time.seconds)};
  const auto day = std::chrono::floor<std::chrono::days>(moment);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(moment - day);
  append_digits(out, '"', static_cast<int>(date.year()), 4);
  append_digits(out, '-', static_cast<unsigned>(date.month()), 2);
  append_digits(out, '-', static_cast<unsigned>(date.day()), 2);
  append_digits(out, 'T', clock.hours().count(), 2);
  append_digits(out, ':', clock.minutes().count(), 2);
  append_digits(out, ':', clock.seconds().count(), 2);
  append_fraction(out, time.nanos);
  out.append("Z\"");
}

void append_json_duration(std::string& out, JsonTime time) {
  out.append(time.seconds < 0 || time.nanos < 0 ? "\"-" : "\"").append(std::to_string(std::abs(time.seconds)));
  append_fraction(out, std::abs(time.nanos));
  out.append("s\"");
}

bool is_json_date(JsonTime time) {
  return time.seconds >= kJsonDateSecondsMin && time.seconds <= kJsonDateSecondsMax && time.nanos >= 0 && time.nanos <= kJsonNanosMax;
}

bool is_json_duration(JsonTime time) {
  const bool has_two_signs = (time.seconds < 0 && time.nanos > 0) || (time.seconds > 0 && time.nanos < 0);
  return !has_two_signs && time.seconds >= -kJsonDurationSecondsMax && time.seconds <= kJsonDurationSecondsMax &&
         time.nanos >= -kJsonNanosMax && time.nanos <= kJsonNanosMax;
}

base::Result<JsonTime> parse_json_date(std::string_view text) { return parse_date_text(text, false); }

base::Result<JsonTime> parse_truncated_json_date(std::string_view text) { return parse_date_text(text, true); }

base::Result<JsonTime> parse_json_duration(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  TimeScanner in(text.substr(0, text.size() - 1));
  in.take(is_negative ? "-" : "+");
  const std::int64_t seconds = in.number(1, SIZE_MAX, INT64_MAX);
  const std::int32_t nanos = in.nanos();
  if (!text.ends_with('s') || !in.is_at_end()) return bad_json_time(text, R"(is not a duration in seconds, like "1.5s")");
  if (in.has_lost_digits()) return bad_json_time(text, kFinerThanNanoseconds);
  const JsonTime time = is_negative ? JsonTime{-seconds, -nanos} : JsonTime{seconds, nanos};
  if (!is_json_duration(time)) return bad_json_time(text, "is longer than 10 000 years");
  return time;
}

}  // namespace node

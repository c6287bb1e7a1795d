#include "core/rpc/response_headers.h"

#include <array>
#include <chrono>
#include <cstdio>
#include <string_view>

#include "core/base/assert.h"

namespace rpc::inline lockstep_internal {

std::vector<HttpHeader> answer_headers_of(const HttpResponse& response, base::WallTime now, bool is_in_parts) {
  ASSERT(response.status >= 200 && response.status <= 599);
  ASSERT(response.status != 204 && response.status != 304);  // they have a form of their own, which nobody needs yet
  std::vector<HttpHeader> headers = response.headers;
  if (is_in_parts || !response.body.empty()) headers.push_back({"Content-Type", response.content_type});
  headers.push_back({"Date", http_date(now)});
  if (!is_in_parts) headers.push_back({"Content-Length", std::to_string(response.body.size())});
  for (const HttpHeader& one : headers) {
    ASSERT(one.name.find_first_of(": \r\n") == std::string::npos);
    ASSERT(one.value.find_first_of("\r\n") == std::string::npos);  // or it could say more than it should
  }
  return headers;
}

std::string http_date(base::WallTime time) {
  constexpr std::array<const char*, 7> kDays = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr std::array<const char*, 12> kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const auto since_epoch = std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(time.nanoseconds));
  const auto day_count = std::chrono::floor<std::chrono::days>(since_epoch);
  const std::chrono::sys_days day(day_count);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss<std::chrono::seconds> clock(since_epoch - day_count);
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%s, %02u %s %04d %02d:%02d:%02d GMT", kDays[std::chrono::weekday(day).c_encoding()],
                static_cast<unsigned>(date.day()), kMonths[static_cast<unsigned>(date.month()) - 1], static_cast<int>(date.year()),
                static_cast<int>(clock.hours().count()), static_cast<int>(clock.minutes().count()), static_cast<int>(clock.seconds().count()));
  return text.data();
}

}  // namespace rpc

#include "apps/lib/hosting/settings/dns/service_records.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

using namespace hosting;

namespace {

using namespace std::string_literals;

// One question and one answer: the record `type` with `data`.
std::string answer_with(char type, const std::string& data, const char count = 1) {
  const std::string name = "\x05_etcd\x04_tcp\x04test\x00"s;
  const std::string header = "\x12\x34\x81\x80\x00\x01\x00"s + count + "\x00\x00\x00\x00"s;
  const std::string record = "\xc0\x0c\x00"s + type + "\x00\x01\x00\x00\x00\x3c\x00"s + static_cast<char>(data.size()) + data;
  return header + name + "\x00\x21\x00\x01"s + record;
}

base::Result<std::vector<ServiceRecord>> parsed(const std::string& answer) {
  return parse_service_answer({reinterpret_cast<const unsigned char*>(answer.data()), answer.size()});
}

}  // namespace

TEST_CASE("an SRV response yields the targets of a service") {
  const std::string data = "\x00\x0a\x00\x05\x09\x4c\x02m1\xc0\x17"s;  // priority 10, weight 5, port 2380, m1.test
  const auto records = parsed(answer_with('\x21', data));
  REQUIRE(records.has_value());
  CHECK(*records == std::vector<ServiceRecord>{{"m1.test", 2380, 10, 5}});
  CHECK(parsed(answer_with('\x21', "\x00\x00\x00\x00\x00\x00\x00"s))->empty());  // the target `.` means no service
  CHECK(parsed(answer_with('\x01', "\x7f\x00\x00\x01"s))->empty());              // another kind of record
}

TEST_CASE("a truncated or malformed response is rejected") {
  const std::string whole = answer_with('\x21', "\x00\x0a\x00\x05\x09\x4c\x02m1\xc0\x17"s);
  for (std::size_t size = 0; size < whole.size(); ++size) {
    CAPTURE(size);
    CHECK_FALSE(parsed(whole.substr(0, size)).has_value());
  }
  CHECK_FALSE(parsed(answer_with('\x21', "\x00\x0a\x00\x05"s)).has_value());
  CHECK_FALSE(parsed(answer_with('\x21', "\x00\x0a\x00\x05\x09\x4c\xc0\xff"s)).has_value());
  CHECK_FALSE(parsed(answer_with('\x21', "\x00\x0a\x00\x05\x09\x4c\x02m1\xc0\x17"s, 2)).has_value());
}

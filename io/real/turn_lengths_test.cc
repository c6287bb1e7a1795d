#include "io/real/turn_lengths.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

#include "io/work_list.h"

namespace io::real {

using namespace std::chrono_literals;

TEST_CASE("turns are counted by their length") {
  TurnLengths lengths;
  CHECK_EQ(lengths.to_text(), "");
  for (const base::Duration one :
       {base::Duration(0), base::Duration(128us), base::Duration(129us), base::Duration(256us), base::Duration(10ms)})
    lengths.add(one);
  CHECK_EQ(lengths.to_text(), "128us:2 256us:2 16384us:1");
  lengths.add(1min);
  CHECK_EQ(lengths.to_text(), "128us:2 256us:2 16384us:1 longer:1");
  CHECK_EQ(lengths.longest(), base::Duration(1min));
}

TEST_CASE("only a slow turn is logged, with the work that it did") {
  struct Lines final : Observer {
    void on_event(const Event&) override {}
    void log(Level, std::string_view message, std::span<const LogField> fields) override {
      std::string line(message);
      for (const LogField& field : fields) line.append(" ").append(field.key).append("=").append(std::get<std::string_view>(field.value));
      all.push_back(line);
    }
    std::vector<std::string> all;
  } lines;
  Budget done;
  done.pay(Work::row_read, 12'000);
  tell_if_long(100ms, done, lines);
  CHECK(lines.all.empty());
  tell_if_long(123ms, done, lines);
  REQUIRE_EQ(lines.all.size(), 1);
  CHECK(lines.all[0].ends_with(" took=123ms work=row_read 12000"));
}

}  // namespace io::real

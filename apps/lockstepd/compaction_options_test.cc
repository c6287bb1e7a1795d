// Every way in which etcd's flags can specify how much history to keep.
#include "apps/lockstepd/compaction_options.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "apps/lockstepd/program.h"

namespace lockstepd {
namespace {

using Mode = etcd::AutoCompaction::Mode;

TEST_CASE("the retention is a time or a number of revisions") {
  struct Case {
    std::string_view mode;
    std::string_view retention;
    std::string_view says;
  };
  constexpr Case cases[] = {
      {"periodic", "0", "off"},
      {"periodic", "", "off"},
      {"revision", "0s", "off"},
      {"revision", "00", "off"},
      {"periodic", "1", "periodic 3600 s"},
      {"", "010", "periodic 36000 s"},
      {"periodic", "+2", "periodic 7200 s"},
      {"periodic", "90m", "periodic 5400 s"},
      {"periodic", "10s", "periodic 10 s"},
      {"revision", "1000", "revision 1000"},
      {"revision", "1us", "revision 1000"},
      {"yearly", "1", "unknown auto-compaction-mode \"yearly\""},
      {"yearly", "0", "unknown auto-compaction-mode \"yearly\""},
      {"periodic", "0x10", "error parsing CompactionRetention"},
      {"periodic", "soon", "error parsing CompactionRetention"},
      {"periodic", "-1", "error parsing CompactionRetention"},
      {"periodic", "-1h", "is out of range"},
      {"periodic", "99999999999", "is out of range"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.mode);
    CAPTURE(c.retention);
    Settings settings(program());
    settings.values["auto-compaction-mode"] = c.mode;
    settings.values["auto-compaction-retention"] = c.retention;
    const Parsed<etcd::AutoCompaction> read = read_auto_compaction(settings);
    std::string said;
    if (!read) said = read.error().text;
    else if (read->mode == Mode::off) said = "off";
    else if (read->mode == Mode::revision) said = "revision " + std::to_string(read->revisions);
    else said = "periodic " + std::to_string(std::chrono::duration_cast<std::chrono::seconds>(read->period).count()) + " s";
    CHECK_MESSAGE(said.find(c.says) != std::string::npos, said);
  }
}

}  // namespace
}  // namespace lockstepd

#include "apps/lib/hosting/settings/log_options.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstepd/program.h"
#include "io/real/test_directory.h"

namespace lockstepd {
namespace {

Parsed<LogOptions> log_of(const std::vector<std::string>& arguments) {
  const Parsed<Settings> settings = parse_arguments(program(), arguments);
  REQUIRE(settings.has_value());
  return read_log(*settings);
}

TEST_CASE("by default, log lines go to stderr as JSON") {
  const auto log = log_of({});
  REQUIRE(log);
  CHECK(log->outputs == std::vector<std::string>{"default"});
  CHECK(log->format == io::real::LogFormat::json);
  CHECK_FALSE(log->rotation);
  CHECK_FALSE(has_log_files(*log));
}

TEST_CASE("each output counts once, and /dev/null wins") {
  struct Case {
    std::string value;
    std::vector<std::string> outputs;
  };
  const Case cases[] = {
      {"default,default", {"default"}},
      {"", {"default"}},
      {"stdout,stderr,,stdout", {"stderr", "stdout"}},
      {"/b.log,stderr,/a.log", {"/a.log", "/b.log", "stderr"}},
      {"/a.log,/dev/null,stderr", {"/dev/null"}},
      {"systemd/journal", {"systemd/journal"}},
  };
  for (const Case& c : cases) {
    CAPTURE(c.value);
    const auto log = log_of({"--log-outputs=" + c.value});
    REQUIRE(log);
    CHECK(log->outputs == c.outputs);
  }
}

TEST_CASE("the keys of rotation are those of etcd's library") {
  const auto log = log_of(
      {"--enable-log-rotation", "--log-outputs=a.log,stderr",
       R"(--log-rotation-config-json={"MaxSize": 2, "maxage": 3, "maxbackups": 4, "localtime": true, "compress": true, "other": []})"});
  REQUIRE(log);
  REQUIRE(log->rotation);
  CHECK(log->rotation->bytes_max == 2U << 20U);
  CHECK(log->rotation->days_max == 3);
  CHECK(log->rotation->backups_max == 4);
  CHECK(log->rotation->uses_local_time);
  CHECK(log->rotation->compresses);
  const auto plain = log_of({"--enable-log-rotation", "--log-outputs=a.log"});
  REQUIRE(plain);
  CHECK(plain->rotation->bytes_max == 100U << 20U);
  CHECK_FALSE(plain->rotation->compresses);
}

TEST_CASE("invalid log settings are rejected with etcd's messages") {
  struct Case {
    std::vector<std::string> arguments;
    std::string_view says;
  };
  constexpr std::string_view kOneFile = "--log-outputs requires a single file path when --log-rotate-config-json is defined";
  const std::string rotated = "--enable-log-rotation";
  const std::string file = "--log-outputs=a.log";
  const Case cases[] = {
      {{"--log-outputs=default,stderr"}, "multi logoutput for \"default\" is not supported yet"},
      {{"--log-outputs=systemd/journal,a.log"},
       "running with systemd/journal but other '--log-outputs' values ([\"a.log\" \"systemd/journal\"]) are configured with 'default'; override 'default' "
       "value with something else"},
      {{"--log-format=xml"}, "unknown log format: xml, supported values json, console"},
      {{"--logger=capnslog"}, "--logger=capnslog is removed in v3.5"},
      {{"--logger=glog"}, "unknown logger option \"glog\""},
      {{rotated}, kOneFile},
      {{rotated, "--log-outputs=a.log,b.log"}, kOneFile},
      {{rotated, file, "--log-rotation-config-json={"},
       "improperly formatted log rotation config: --log-rotation-config-json is not valid JSON"},
      {{rotated, file, "--log-rotation-config-json=[]"},
       "invalid log rotation config: expected an object such as {\"maxsize\": 100, \"maxbackups\": 5}"},
      {{rotated, file, R"(--log-rotation-config-json={"maxsize": "1"})"},
       "invalid log rotation config: maxsize must be a whole number, not \"1\""},
      {{rotated, file, R"(--log-rotation-config-json={"maxage": -1})"}, "invalid log rotation config: maxage must not be negative"},
      {{rotated, file, R"(--log-rotation-config-json={"compress": 1})"},
       "invalid log rotation config: compress must be true or false, not 1"},
  };
  for (const Case& c : cases) {
    const auto refused = log_of(c.arguments);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().exit_code == ExitCode::failed);
    CHECK(refused.error().text == c.says);
  }
}

TEST_CASE("the check finds a log file that cannot be opened, and creates nothing") {
  const io::real::TestDirectory directory;
  LogOptions options;
  options.outputs = {directory.path("new.log")};
  CHECK(look_at_log(options).has_value());
  CHECK_FALSE(std::filesystem::exists(directory.path("new.log")));
  options.outputs = {directory.path("none/new.log")};
  const base::Status refused = look_at_log(options);
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().detail == "open sink \"" + options.outputs[0] + "\": open " + options.outputs[0] + ": no such file or directory");
  CHECK(open_log(options).error().detail == refused.error().detail);
  options.rotation.emplace();
  CHECK(look_at_log(options).has_value());  // rotation creates the directory
  options.outputs = {directory.path()};
  CHECK(look_at_log(options).error().detail.ends_with("is a directory"));
}

TEST_CASE("several outputs get every line") {
  const io::real::TestDirectory directory;
  LogOptions options;
  options.outputs = {directory.path("a.log"), directory.path("b.log")};
  auto writer = open_log(options);
  REQUIRE(writer);
  (*writer)->write(io::Level::info, "one\n");
  (*writer)->write(io::Level::info, "two\n");
  writer->reset();
  for (const std::string& path : options.outputs) {
    std::string text;
    std::getline(std::ifstream(path), text, '\0');
    CHECK(text == "one\ntwo\n");
  }
}

}  // namespace
}  // namespace lockstepd

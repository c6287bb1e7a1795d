// Log targets, and what happens to lines when a target fails.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "io/real/clock.h"
#include "io/real/log_backups.h"
#include "io/real/log_file.h"
#include "io/real/log_journal.h"
#include "io/real/log_line.h"
#include "io/real/log_sampler.h"
#include "io/real/log_writer.h"
#include "io/real/observer.h"
#include "io/real/test_directory.h"
#include "io/real/whole_file.h"

namespace io::real {

namespace {

std::string text_in(const std::string& path) { return read_file(path).value_or(""); }

std::vector<std::string> names_in(const std::string& folder) {
  std::vector<std::string> names;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) names.push_back(entry.path().filename().string());
  std::sort(names.begin(), names.end());
  return names;
}

std::unique_ptr<LogTextFile> log_file(const std::string& path, std::optional<LogRotation> rotation = std::nullopt) {
  base::Result<std::unique_ptr<LogTextFile>> file = LogTextFile::open(path, rotation);
  REQUIRE(file.has_value());
  return std::move(*file);
}

LogWriter writer_to(std::unique_ptr<LogTarget> target, LogWriterOptions options = {}) {
  std::vector<std::unique_ptr<LogTarget>> targets;
  targets.push_back(std::move(target));
  return LogWriter(std::move(targets), options);
}

// A pipe. Its thread may write to it for longer than the test lasts, so the thread closes it.
class LogPipe final : public LogTarget {
 public:
  explicit LogPipe(Descriptor in) : in_(std::move(in)) {}
  bool write(Level /*level*/, std::string_view line) override { return write_whole(in_.get(), line); }

 private:
  const Descriptor in_;
};

}  // namespace

TEST_CASE("the console format has tabs, and the fields as JSON") {
  const LogField fields[] = {
      {"name", std::string_view("a\"b")}, {"caller", std::string_view("wal/wal.go")}, {"count", std::int64_t{3}}, {"ok", true}};
  std::string text;
  append_line(text, LogFormat::console, {Level::warn, base::WallTime{1'136'214'245'000'001'999}, "lockstepd", "two\nlines", fields});
  append_line(text, LogFormat::console, {Level::info, base::WallTime{}, "lockstepd", "plain", {}});
  CHECK(text ==
        "2006-01-02T15:04:05.000001Z\twarn\twal/wal.go\ttwo lines\t{\"name\": \"a\\\"b\", \"count\": 3, \"ok\": true}\n"
        "1970-01-01T00:00:00.000000Z\tinfo\tlockstepd\tplain\n");
}

TEST_CASE("repeated lines are sampled: the first 100 per second, then every 100th") {
  LogSampler sampler;
  const auto passed = [&sampler](std::string_view message, std::int64_t second, int count) {
    int let = 0;
    for (int i = 0; i < count; ++i) let += sampler.lets_pass(Level::info, message, base::Instant(std::chrono::seconds(second))) ? 1 : 0;
    return let;
  };
  CHECK_EQ(passed("a", 0, 1000), 109);
  CHECK_EQ(passed("b", 0, 50), 50);
  CHECK_EQ(passed("a", 1, 100), 100);
}

TEST_CASE("long lines with one message have a byte limit per second, except at level debug") {
  LogSampler sampler;
  const auto passed = [&sampler](Level level, std::int64_t second) {
    int count = 0;
    for (int i = 0; i < 1000; ++i) count += sampler.lets_pass(level, "a", base::Instant(std::chrono::seconds(second)), 4096) ? 1 : 0;
    return count;
  };
  CHECK_EQ(passed(Level::warn, 0), 8);
  CHECK_EQ(passed(Level::warn, 1), 8);
  CHECK_EQ(passed(Level::debug, 1), 109);
}

TEST_CASE("a renamed log file is created again, immediately after reopen()") {
  const TestDirectory directory;
  const std::string path = directory.path("a.log");
  const std::unique_ptr<LogTextFile> file = log_file(path);
  CHECK(file->write(Level::info, "one\n"));
  std::filesystem::rename(path, path + ".1");
  file->reopen();
  CHECK(file->write(Level::info, "two\n"));
  CHECK(text_in(path + ".1") == "one\n");
  CHECK(text_in(path) == "two\n");
  std::filesystem::remove(path);
  // The file checks its path at most once a second, before a write.
  while (!std::filesystem::exists(path)) {
    REQUIRE(file->write(Level::info, ""));
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  CHECK(file->write(Level::info, "three\n"));
  CHECK(text_in(path) == "three\n");
}

TEST_CASE("a large file is rotated, and old ones are compressed or deleted") {
  const TestDirectory directory;
  const std::string path = directory.path("logs/etcd.log");
  LogRotation rotation;
  rotation.bytes_max = 10;
  const std::unique_ptr<LogTextFile> file = log_file(path, rotation);
  CHECK(file->write(Level::info, "12345678\n"));
  CHECK(file->write(Level::info, "abc\n"));
  CHECK(text_in(path) == "abc\n");
  std::vector<std::string> names = names_in(directory.path("logs"));
  REQUIRE(names.size() == 2);
  CHECK(names[0].size() == std::strlen("etcd-2006-01-02T15-04-05.000.log"));
  CHECK(text_in(directory.path("logs/" + names[0])) == "12345678\n");
}

TEST_CASE("backups are named after the time, and only the newest stay") {
  const TestDirectory directory;
  const std::string path = directory.path("etcd.log");
  constexpr std::int64_t kDay = std::int64_t{24} * 3600 * 1'000'000'000;
  constexpr std::int64_t kNow = 20'000 * kDay;
  CHECK(backup_name(path, base::WallTime{1'136'214'245'678'000'000}, false) == directory.path("etcd-2006-01-02T15-04-05.678.log"));
  for (std::int64_t age = 1; age <= 5; ++age) std::ofstream(backup_name(path, base::WallTime{kNow - age * kDay}, false)) << "day " << age;
  std::ofstream(path) << "now";
  std::ofstream(directory.path("etcd-notes.log")) << "not ours";
  LogRotation rotation;
  rotation.days_max = 4;
  rotation.backups_max = 2;
  rotation.compresses = true;
  tidy_backups(path, rotation, base::WallTime{kNow});
  const std::string newest = backup_name(path, base::WallTime{kNow - kDay}, false) + ".gz";
  CHECK(names_in(directory.path()).size() == 4);
  CHECK(text_in(path) == "now");
  CHECK(text_in(directory.path("etcd-notes.log")) == "not ours");
  std::array<char, 16> unpacked{};
  gzFile const packed = ::gzopen(newest.c_str(), "rb");
  REQUIRE(packed != nullptr);
  CHECK_EQ(::gzread(packed, unpacked.data(), unpacked.size()), 5);
  ::gzclose(packed);
  CHECK(std::string(unpacked.data()) == "day 1");
  rotation.days_max = 1;
  tidy_backups(path, rotation, base::WallTime{kNow + kDay});
  CHECK(names_in(directory.path()).size() == 2);
}

TEST_CASE("a full disk drops lines without blocking, and the log reports that later") {
  const TestDirectory directory;
  const std::string path = directory.path("a.log");
  std::filesystem::create_symlink("/dev/full", path);
  RealClock clock;
  const auto writer = std::make_shared<LogWriter>([&] {
    std::vector<std::unique_ptr<LogTarget>> targets;
    targets.push_back(log_file(path));
    return targets;
  }());
  RealObserver observer(clock, {.writer = writer});
  for (int i = 0; i < 3; ++i) observer.log(Level::info, "lost");
  REQUIRE(writer->flush(std::chrono::seconds(5)));
  std::filesystem::remove(path);
  writer->reopen();
  observer.log(Level::info, "heard");  // nothing has shown yet that lines are written again
  REQUIRE(writer->flush(std::chrono::seconds(5)));
  observer.log(Level::info, "after");
  REQUIRE(writer->flush(std::chrono::seconds(5)));
  const std::string text = text_in(path);
  CAPTURE(text);
  CHECK(text.find("\"msg\":\"lost\"") == std::string::npos);
  CHECK(text.find("\"msg\":\"heard\"") < text.find("\"msg\":\"log lines were lost\",\"count\":3}"));
  CHECK(text.find("\"count\":3}") < text.find("\"msg\":\"after\""));
}

TEST_CASE("a stalled reader costs limited memory and no time") {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  Descriptor reader(ends[0]);
  auto pipe = std::make_unique<LogPipe>(Descriptor(ends[1]));
  constexpr std::size_t kLineBytes = 1000;
  LogWriterOptions options;
  options.waiting_bytes_max = 100 * kLineBytes;
  options.shutdown_timeout = std::chrono::milliseconds(50);
  {
    LogWriter writer = writer_to(std::move(pipe), options);
    for (int i = 0; i < 10'000; ++i) writer.write(Level::info, std::string(kLineBytes, 'x'));
    CHECK(writer.take_lost() == 0);  // writing does not work yet
    CHECK_FALSE(writer.flush(std::chrono::milliseconds(10)));
  }
  // The pipe is still full, so a writer that blocked in write() or in its destructor would never get here.
  reader.reset();  // this unblocks its thread
}

TEST_CASE("the journal gets each line with its priority") {
  const TestDirectory directory;
  const std::string path = directory.path("journal");
  CHECK(LogJournal::open(path, "lockstepd").error().detail ==
        "can't find journal (dial unixgram " + path + ": connect: no such file or directory)");
  const Descriptor journal(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_un here{};
  here.sun_family = AF_UNIX;
  std::memcpy(here.sun_path, path.c_str(), path.size());
  REQUIRE(::bind(journal.get(), reinterpret_cast<const sockaddr*>(&here), sizeof here) == 0);
  const auto log = LogJournal::open(path, "lockstepd");
  REQUIRE(log.has_value());
  CHECK((*log)->write(Level::warn, "{\"msg\":\"slow\"}\n"));
  std::array<char, 256> datagram{};
  REQUIRE(::recv(journal.get(), datagram.data(), datagram.size() - 1, 0) > 0);
  CHECK(std::string(datagram.data()) == "PRIORITY=4\nSYSLOG_IDENTIFIER=lockstepd\nMESSAGE={\"msg\":\"slow\"}\n");
}

}  // namespace io::real

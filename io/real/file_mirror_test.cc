#include "io/real/file_mirror.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <thread>

#include "io/real/whole_file.h"

namespace io::real {
namespace {

struct MirrorFixture {
  MirrorFixture() {
    REQUIRE(::mkdtemp(folder.data()) != nullptr);
    directory = Descriptor(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  }
  MirrorFixture(const MirrorFixture&) = delete;
  MirrorFixture& operator=(const MirrorFixture&) = delete;
  ~MirrorFixture() {
    mirror.reset();
    std::filesystem::remove_all(folder);
  }

  char* start() {
    const base::Result<std::span<std::byte>> block = mirror.emplace().add(directory.get(), "note", 16);
    REQUIRE(block.has_value());
    mirror->start();
    return reinterpret_cast<char*>(block->data());
  }

  std::string content() const { return read_file(folder + "/note").value_or(""); }

  std::string folder = std::filesystem::temp_directory_path() / ("file-mirror-" + std::string(6, 'X'));
  Descriptor directory;
  std::optional<FileMirror> mirror;
};

TEST_CASE_FIXTURE(MirrorFixture, "a block begins with its file's content, and reaches the file in each of four ways") {
  std::ofstream(folder + "/note") << "old";
  char* const block = start();
  CHECK_EQ(content(), "old" + std::string(13, '\0'));

  block[9] = 'x';
  SUBCASE("by itself") {
    while (content()[9] != 'x') std::this_thread::yield();
  }
  SUBCASE("on request") { CHECK(mirror->write_within(std::chrono::hours(1))); }
  SUBCASE("from the calling thread") { mirror->write_now(); }
  SUBCASE("at the end") { mirror.reset(); }
  CHECK_EQ(content(), "old" + std::string(6, '\0') + "x" + std::string(6, '\0'));
}

TEST_CASE_FIXTURE(MirrorFixture, "a disk that takes no writes stops nothing, and gets the changes later") {
  rlimit usual{};
  REQUIRE(::getrlimit(RLIMIT_FSIZE, &usual) == 0);
  const auto usual_action = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit none{0, usual.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_FSIZE, &none) == 0);
  char* const block = start();
  block[0] = 'a';
  const bool has_returned = mirror->write_within(std::chrono::hours(1));
  const std::string while_full = content();
  REQUIRE(::setrlimit(RLIMIT_FSIZE, &usual) == 0);
  std::signal(SIGXFSZ, usual_action);

  CHECK(has_returned);
  CHECK(while_full.empty());
  CHECK(mirror->write_within(std::chrono::hours(1)));
  CHECK_EQ(content(), "a" + std::string(15, '\0'));
}

}  // namespace
}  // namespace io::real

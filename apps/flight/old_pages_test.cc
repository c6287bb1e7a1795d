#include "apps/flight/old_pages.h"

#include <doctest/doctest.h>

#include <map>
#include <string>

#include "core/base/bytes.h"
#include "io/real/test_directory.h"
#include "io/real/world.h"

namespace flight {

TEST_CASE("the kept files are restored to their original contents after any change by the member") {
  const io::real::TestDirectory scratch;
  const std::string data = scratch.path() + "/data";
  const base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(data);
  io::real::RealWorld world(directory.value(), {});
  Recording recording;
  recording.path = scratch.path() + "/recording";
  for (const std::string& folder : {recording.path, data + "/wal", data + "/store-1"}) REQUIRE(make_directory(folder));
  std::map<std::string, std::string> before;
  for (const std::string path : {"store-1/written", "store-1/cut", "store-1/replaced", "wal/recycled", "wal/removed"}) {
    for (int i = 0; i < 2000; ++i) before[path] += path + std::to_string(i);
    REQUIRE(write_file(std::string(data).append("/").append(path), before[path]));
  }
  CopyOnWriteDisk disk(world.disk(), [](const std::string& why) { FAIL(why); });
  recording.head.files = disk.keep(data, recording.path).value();

  const auto write = [&](std::string_view path, std::uint64_t offset) {
    REQUIRE(disk.open_page_file(path, io::Open::create).value()->write(offset, base::as_bytes(std::string(9000, '!'))));
  };
  for (const std::uint64_t offset : {8000U, 8000U, 33'000U, 90'000U}) write("store-1/written", offset);
  REQUIRE(disk.open_page_file("store-1/cut", io::Open::existing).value()->truncate(10'000));
  write("store-1/cut", 20'000);
  write("store-1/new", 0);
  REQUIRE(disk.rename("store-1/new", "store-1/replaced"));
  write("store-1/replaced", 0);
  REQUIRE(disk.remove("wal/removed"));
  write("wal/removed", 0);
  REQUIRE(disk.rename("wal/recycled", "wal/next"));
  REQUIRE(disk.open_log_file("wal/next"));
  REQUIRE(write_file(data + "/wal/next", "what the log's thread writes"));

  const std::string copy = scratch.path() + "/copy";
  REQUIRE(copy_without_tape(recording, copy));
  for (const auto& file : before) CHECK_MESSAGE((read_file(copy + kFilesDirectory + file.first).value() == file.second), file.first);
}

}  // namespace flight

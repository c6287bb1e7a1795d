#include "apps/lib/flight/kept_recordings.h"

#include <doctest/doctest.h>
#include <fcntl.h>

#include <map>
#include <string>
#include <utility>

#include "apps/lib/flight/copy_on_write_disk.h"
#include "apps/lib/flight/recording_directory.h"
#include "core/base/bytes.h"
#include "io/real/test_directory.h"
#include "io/real/whole_file.h"
#include "io/real/world.h"

namespace flight {

namespace {

// The processes of one member, each with a recording.
struct Processes {
  using Contents = std::map<std::string, std::string>;

  Processes() {
    for (const std::string& folder : {shelf, data + "/wal", data + "/store-1"}) REQUIRE(make_directory(folder));
    for (const std::string path : {"store-1/written", "store-1/cut", "store-1/replaced", "wal/recycled", "wal/removed"}) {
      std::string bytes;
      for (int i = 0; i < 2000; ++i) bytes += path + std::to_string(i);
      REQUIRE(io::real::write_file(std::string(data).append("/").append(path), bytes));
    }
  }

  // Starts a process that will end in this way. The processes are numbered from 0.
  void start(EndKind end, std::size_t tape_bytes = 1) {
    REQUIRE(archive_current(shelf, true));
    disk.emplace(world.disk(), data, kept.emplace(options));
    const MemberFiles files = disk->member_files().value();
    REQUIRE(kept->open_archives(files));
    Recording current;
    current.path = shelf + kCurrent;
    current.head.files = files.files;
    current.head.began = {std::ssize(at_start) * kSecond};
    REQUIRE((make_directory(current.path) && disk->link_into(current) && kept->open_current(current, files)));
    REQUIRE((write_head(current.path, current.head) && io::real::write_file(current.path + kEndFile, to_text(end))));
    kept->before_growth(tape_bytes);
    REQUIRE(io::real::write_file(current.path + kTapeFile, std::string(tape_bytes, 't')));
    Contents& contents = at_start.emplace_back();
    for (const KeptFile& file : files.files) contents[file.path] = io::real::read_file(data + "/" + file.path).value();
  }

  void write(std::string_view path, std::uint64_t offset) {
    REQUIRE(disk->open_page_file(path, io::Open::create).value()->write(offset, base::as_bytes(std::string(9000, ++letter))));
  }

  // The numbers of the recordings that are left. Checks that each restores the files of its start.
  std::string restorable() const {
    std::string numbers;
    for (const Recording& recording : recordings_on(shelf)) {
      const auto number = static_cast<std::size_t>(recording.head.began.nanoseconds / kSecond);
      const std::string copy = scratch.path() + "/copy";
      REQUIRE(copy_without_tape(recording, copy));
      for (const auto& file : at_start[number])
        CHECK_MESSAGE((io::real::read_file(copy + kFilesDirectory + file.first).value() == file.second), number, " ", file.first);
      remove_tree(copy);
      numbers += std::to_string(number);
    }
    return numbers;
  }

  static constexpr std::int64_t kSecond = 1'000'000'000;
  const io::real::TestDirectory scratch;
  const std::string data = scratch.path() + "/data";
  const std::string shelf = scratch.path() + "/flight";
  const base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(data);
  io::real::RealWorld world{directory.value(), {}};
  KeptRecordings::Options options{shelf, UINT64_MAX, 2, [](const std::string& why) { FAIL(why); }, 0};
  std::optional<KeptRecordings> kept;
  std::optional<CopyOnWriteDisk> disk;
  std::vector<Contents> at_start;
  char letter = 'A';
};

}  // namespace

TEST_CASE_FIXTURE(Processes, "the kept files are restored to their original contents after any change by the member") {
  start(EndKind::crashed);
  start(EndKind::none);
  for (const std::uint64_t offset : {8000U, 8000U, 33'000U, 90'000U}) write("store-1/written", offset);
  REQUIRE(disk->open_page_file("store-1/cut", io::Open::existing).value()->truncate(10'000));
  write("store-1/cut", 20'000);
  write("store-1/new", 0);
  REQUIRE(disk->rename("store-1/new", "store-1/replaced"));
  write("store-1/replaced", 0);
  REQUIRE(disk->remove("wal/removed"));
  write("wal/removed", 0);
  REQUIRE(disk->rename("wal/recycled", "wal/next"));
  REQUIRE(disk->open_log_file("wal/next"));
  REQUIRE(io::real::write_file(data + "/wal/next", "what the log's thread writes"));
  CHECK_EQ(restorable(), "01");
}

TEST_CASE_FIXTURE(Processes, "later processes continue an archive's old pages, whatever became of its index") {
  start(EndKind::crashed);
  write("store-1/written", 0);
  kept->write_indexes();
  write("store-1/cut", 0);
  const std::string pages = shelf + kCurrent + kOldPagesFile;
  SUBCASE("outdated") {}
  SUBCASE("missing") { remove_tree(pages + ".index"); }
  SUBCASE("corrupt") { REQUIRE(write_at(open_file(pages + ".index", O_WRONLY)->get(), 16, std::string(20, '\1'))); }
  SUBCASE("with a torn block") {
    REQUIRE(io::real::write_file(pages, io::real::read_file(pages).value() + io::real::read_file(pages)->substr(0, 100)));
  }
  for (const std::uint64_t offset : {9000U, 20'000U}) {
    start(EndKind::renewed);
    for (const char* const path : {"store-1/written", "store-1/cut"}) write(path, offset);
    kept->write_indexes();
  }
  CHECK_EQ(restorable(), "012");
  CHECK(status_of(archives_on(shelf).front().path + "/files/store-1/cut")->id == status_of(data + "/store-1/cut")->id);
}

TEST_CASE_FIXTURE(Processes, "the limit costs renewals first, then older crashes, and never the last crash") {
  options.bytes_max = 1'000'000;
  for (const EndKind end : {EndKind::crashed, EndKind::renewed, EndKind::crashed, EndKind::renewed, EndKind::none}) start(end, 170'000);
  CHECK_EQ(restorable(), "01234");
  REQUIRE(disk->remove("store-1/replaced"));
  CHECK_MESSAGE(restorable() == "0234", "a file counts once the member no longer shares it");
  for (const std::string left : {"024", "24"}) {
    kept->before_growth(200'000);
    CHECK_EQ(restorable(), left);
    CHECK_FALSE(kept->exceeds_limit());
  }
  CHECK_EQ(kept->take_deleted_crashes().size(), 1);
  kept->before_growth(1'000'000);
  CHECK_EQ(restorable(), "24");
  CHECK(kept->exceeds_limit());
}

TEST_CASE_FIXTURE(Processes, "on a full disk the last crash stays until it needs space itself") {
  start(EndKind::crashed);
  start(EndKind::crashed);
  options.free_bytes_min = UINT64_MAX / 2;
  options.on_current_lost = [this](const std::string& /*why*/) { remove_recording(shelf + kCurrent); };
  start(EndKind::none);
  CHECK_EQ(restorable(), "12");
  write("store-1/written", 0);
  CHECK_EQ(restorable(), "");
}

TEST_CASE_FIXTURE(Processes, "all recordings give way when the member finds their disk full") {
  // It fails the first call, and has space afterwards.
  struct FullDisk final : io::ForwardingDisk {
    using ForwardingDisk::ForwardingDisk;
    base::Status create_directory(std::string_view path) override {
      if (std::exchange(is_full, false)) return base::fail(base::Code::no_space, "no space left on device");
      return ForwardingDisk::create_directory(path);
    }
    bool is_full = true;
  };
  start(EndKind::failed);
  options.free_bytes_min = UINT64_MAX / 2;
  options.on_current_lost = [this](const std::string& /*why*/) { remove_recording(shelf + kCurrent); };
  start(EndKind::none);
  REQUIRE(disk->remove("store-1/written"));
  const std::uint64_t device = status_of(data).value().id.first;
  CHECK_FALSE(kept->on_no_space(device + 1));
  CHECK_EQ(restorable(), "01");
  FullDisk full(world.disk());
  CHECK(CopyOnWriteDisk(full, data, *kept).create_directory("store-2"));
  CHECK_EQ(restorable(), "");
}

}  // namespace flight

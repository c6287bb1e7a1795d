// What only this world can do wrong. The contract itself is tested in property_tests/properties/worlds/.
#include "io/real/disk.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "io/real/descriptor.h"
#include "io/real/signals.h"
#include "io/real/test_directory.h"
#include "io/real/test_system.h"

namespace io::real {

namespace {

constexpr rlim_t kFileBytesMax = 8192;

// No file of this process may grow beyond kFileBytesMax for as long as it lives.
class FileSizeLimit {
 public:
  FileSizeLimit() {
    ignore_io_signals();
    REQUIRE(::getrlimit(RLIMIT_FSIZE, &before_) == 0);
    rlimit limit = before_;
    limit.rlim_cur = kFileBytesMax;
    REQUIRE(::setrlimit(RLIMIT_FSIZE, &limit) == 0);
  }
  ~FileSizeLimit() { ASSERT(::setrlimit(RLIMIT_FSIZE, &before_) == 0); }

 private:
  rlimit before_{};
};

struct Recorder final : Completion {
  std::optional<base::Status> status;
  void complete(base::Status answer) override { status = std::move(answer); }
};

struct DiskFixture {
  TestDirectory parent;
  DataDirectory directory = *DataDirectory::open(parent.path("member"));
  RealClock clock;
  RealLoop loop{clock};
  RealDisk disk{loop, directory};

  const base::Status& result(const Recorder& recorder) {
    while (!recorder.status) loop.run_turn(base::Duration(-1));
    return *recorder.status;
  }
};

}  // namespace

TEST_CASE("a file at the process's size limit is out of space, and the process lives") {
  DiskFixture fixture;
  const auto file = fixture.disk.open_page_file("pages", Open::create);
  REQUIRE(file.has_value());
  const std::string page(kFileBytesMax, 'p');
  const FileSizeLimit limit;
  CHECK((*file)->write(0, base::as_bytes(page)).has_value());
  const base::Status beyond = (*file)->write(page.size(), base::as_bytes(page));
  REQUIRE_FALSE(beyond.has_value());
  CHECK_EQ(beyond.error().code, base::Code::no_space);
  CHECK_EQ(beyond.error().detail, "write pages: file too large");
  const base::Status grown = (*file)->truncate(kFileBytesMax + 1);
  REQUIRE_FALSE(grown.has_value());
  CHECK_EQ(grown.error().code, base::Code::no_space);
  CHECK_MESSAGE((*file)->write(0, base::as_bytes(page)).has_value(), "what fits still works: out of space is retried");
}

TEST_CASE("a page file tells of a read that waited for the device") {
  DiskFixture fixture;
  const auto file = fixture.disk.open_page_file("pages", Open::create);
  REQUIRE(file.has_value());
  const std::string page(kFileBytesMax, 'p');
  REQUIRE((*file)->write(0, base::as_bytes(page)).has_value());
  REQUIRE((*file)->sync().has_value());
  std::string read(page.size(), ' ');
  REQUIRE_EQ((*file)->read(0, base::as_writable_bytes(read)), page.size());
  CHECK_EQ(read, page);
  CHECK_FALSE((*file)->has_waited());

  const Descriptor same(::open(fixture.parent.path("member/pages").c_str(), O_RDONLY | O_CLOEXEC));
  REQUIRE_EQ(::posix_fadvise(same.get(), 0, 0, POSIX_FADV_DONTNEED), 0);
  char byte = ' ';
  const iovec piece{&byte, 1};
  const bool is_cold = ::preadv2(same.get(), &piece, 1, 0, RWF_NOWAIT) < 0 && errno == EAGAIN;
  if (!is_cold) {
    MESSAGE("SKIP: this machine keeps temporary files in memory, or does not report which pages it caches");
    return;
  }
  // A refused read begins to bring the page, and the kernel evicts none that is on its way. A quick device may also beat the call itself.
  const auto happens_when_cold = [&](const auto& happens) {
    constexpr int kTriesMax = 100;
    for (int tries = 0; tries < kTriesMax; ++tries) {
      REQUIRE_EQ(::pread(same.get(), read.data(), read.size(), 0), std::ssize(page));
      REQUIRE_EQ(::posix_fadvise(same.get(), 0, 0, POSIX_FADV_DONTNEED), 0);
      read.assign(page.size(), ' ');
      if (happens()) return true;
    }
    return false;
  };
  CHECK(happens_when_cold([&] {
    const base::Result<std::size_t> at_once = (*file)->read_at_once(0, base::as_writable_bytes(read));
    CHECK_FALSE((*file)->has_waited());
    return !at_once && at_once.error().code == base::Code::unavailable;
  }));
  CHECK(happens_when_cold([&] {
    REQUIRE_EQ((*file)->read(0, base::as_writable_bytes(read)), page.size());
    CHECK_EQ(read, page);
    return (*file)->has_waited();
  }));
  REQUIRE_EQ((*file)->read_at_once(0, base::as_writable_bytes(read)), page.size());
  REQUIRE_EQ((*file)->read(0, base::as_writable_bytes(read)), page.size());
  CHECK_FALSE((*file)->has_waited());
}

TEST_CASE("only the file's size or an ordinary read shows the end of a file, and a read that the device refuses is damage") {
  DiskFixture fixture;
  const auto file = fixture.disk.open_page_file("pages", Open::create);
  REQUIRE((*file)->write(0, base::as_bytes(std::string_view("value"))));
  std::string read(5, '\0');
  const std::span<std::byte> into = base::as_writable_bytes(read);
  test_system().has_nowait_bug = true;
  const base::Result<std::size_t> at_once = (*file)->read_at_once(0, into);
  const base::Result<std::size_t> at_end = (*file)->read_at_once(5, into);
  const base::Result<std::size_t> ordinary = (*file)->read(0, into);
  test_system().read_error = EIO;
  const base::Result<std::size_t> bad_sector = (*file)->read(0, into);
  test_system().read_error = ESTALE;
  const base::Result<std::size_t> lost_mount = (*file)->read(0, into);
  test_system().read_error = 0;
  test_system().has_nowait_bug = false;

  CHECK((!at_once && at_once.error().code == base::Code::unavailable));
  CHECK_EQ(at_end, 0U);
  CHECK_EQ(ordinary, 5U);
  CHECK_EQ(read, "value");
  CHECK((!bad_sector && bad_sector.error().code == base::Code::damaged));
  CHECK((!lost_mount && lost_mount.error().code == base::Code::io));
}

TEST_CASE("an error that the kernel reports during a large write counts as a failed sync") {
  DiskFixture fixture;
  const auto file = fixture.disk.open_page_file("pages", Open::create);
  const std::string large(1U << 20U, 'x');
  test_system().writeback_error = ENOSYS;
  const base::Status unsupported = (*fixture.disk.open_page_file("other", Open::create))->write(0, base::as_bytes(large));
  test_system().writeback_error = 0;
  REQUIRE((*file)->write(0, base::as_bytes(large)));
  SUBCASE("ENOSPC") { test_system().writeback_error = ENOSPC; }
  SUBCASE("EINVAL") { test_system().writeback_error = EINVAL; }
  SUBCASE("EPERM") { test_system().writeback_error = EPERM; }
  const base::Status lost = (*file)->write(0, base::as_bytes(large));
  test_system().writeback_error = 0;

  CHECK(unsupported);
  CHECK((!lost && lost.error().code == base::Code::io));
  CHECK_FALSE((*file)->sync());
}

TEST_CASE("after a failed write a log file stays failed, and other files live") {
  DiskFixture fixture;
  REQUIRE(fixture.disk.open_page_file("log", Open::create).has_value());
  REQUIRE(fixture.disk.open_page_file("other", Open::create).has_value());
  const auto log = fixture.disk.open_log_file("log");
  const auto other = fixture.disk.open_log_file("other");
  REQUIRE(log.has_value());
  REQUIRE(other.has_value());
  const std::string data(100, 'd');
  Recorder beyond;
  Recorder within;
  Recorder sync;
  Recorder elsewhere;
  Recorder later;
  {
    const FileSizeLimit limit;
    (*log)->write(kFileBytesMax, base::as_bytes(data), beyond);
    (*log)->write(0, base::as_bytes(data), within);
    (*log)->sync(sync);
    (*other)->write(0, base::as_bytes(data), elsewhere);
    REQUIRE_FALSE(fixture.result(beyond).has_value());
    CHECK_EQ(beyond.status->error().code, base::Code::no_space);
    CHECK_FALSE(fixture.result(within).has_value());
    CHECK_FALSE(fixture.result(sync).has_value());
    CHECK(fixture.result(elsewhere).has_value());
  }
  (*log)->sync(later);
  REQUIRE_FALSE(fixture.result(later).has_value());
  CHECK_MESSAGE(later.status->error().detail == beyond.status->error().detail, "the first failure is the one that is told");
}

TEST_CASE("a failed sync condemns the disk") {
  SyncFate fate;
  CHECK(fate.settle(0, "sync log").has_value());
  CHECK_FALSE(fate.is_sealed());

  const base::Status failed = fate.settle(EIO, "sync log");
  REQUIRE_FALSE(failed.has_value());
  CHECK_EQ(failed.error().detail, "sync log: input/output error");
  CHECK(fate.is_sealed());
  CHECK_MESSAGE(!fate.settle(0, "sync log").has_value(), "the kernel's 'fine' after a failure is not believed");
}

TEST_CASE("on a condemned disk nothing is written, truncated or synced any more, and reading still works") {
  DiskFixture fixture;
  const auto fate = std::make_shared<SyncFate>();
  const std::string path = fixture.parent.path("file");
  File file(Descriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)), "file", fate);
  REQUIRE(file.write(0, base::as_bytes("before")).has_value());
  CHECK_FALSE(fate->settle(EIO, "sync other").has_value());

  CHECK_FALSE(file.write(0, base::as_bytes("after!")).has_value());
  CHECK_FALSE(file.truncate(0).has_value());
  CHECK_FALSE(file.sync().has_value());
  std::string bytes(6, '\0');
  const base::Result<std::size_t> count = file.read(0, base::as_writable_bytes(bytes));
  REQUIRE(count.has_value());
  CHECK_EQ(bytes, "before");
}

TEST_CASE("a device that is full is out of space") {
  // /dev/full answers every write with ENOSPC.
  File full(Descriptor(::open("/dev/full", O_RDWR | O_CLOEXEC)), "full", std::make_shared<SyncFate>());
  const base::Status written = full.write(0, base::as_bytes("x"));
  REQUIRE_FALSE(written.has_value());
  CHECK_EQ(written.error().code, base::Code::no_space);
  CHECK_EQ(written.error().detail, "write full: no space left on device");
}

TEST_CASE("directories and files are for their owner alone, and the lock is not shown") {
  DiskFixture fixture;
  REQUIRE(fixture.disk.create_directory("wal").has_value());
  REQUIRE(fixture.disk.open_page_file("wal/0", Open::create).has_value());
  struct stat status {};
  REQUIRE(::stat(fixture.parent.path("member/wal").c_str(), &status) == 0);
  CHECK_EQ(status.st_mode & 0777U, 0700U);
  REQUIRE(::stat(fixture.parent.path("member/wal/0").c_str(), &status) == 0);
  CHECK_EQ(status.st_mode & 0777U, 0600U);

  REQUIRE(::stat(fixture.parent.path("member/LOCK").c_str(), &status) == 0);
  const auto names = fixture.disk.list("");
  REQUIRE(names.has_value());
  CHECK_EQ(*names, std::vector<std::string>{"wal"});
}

TEST_CASE("an abandoned log calls nobody, whatever was in flight") {
  DiskFixture fixture;
  REQUIRE(fixture.disk.open_page_file("log", Open::create).has_value());
  const std::string data(64, 'd');
  Recorder handed_over;
  Recorder gathered;
  Recorder late;
  {
    const auto log = fixture.disk.open_log_file("log");
    REQUIRE(log.has_value());
    (*log)->write(0, base::as_bytes(data), handed_over);
    fixture.loop.run_turn(base::Duration(0));
    const bool was_early = handed_over.status.has_value();
    (*log)->sync(gathered);
    fixture.disk.abandon();
    (*log)->sync(late);
    for (int turn = 0; turn < 3; ++turn) fixture.loop.run_turn(base::Duration(0));
    CHECK_EQ(handed_over.status.has_value(), was_early);
    CHECK_FALSE(gathered.status.has_value());
    CHECK_FALSE(late.status.has_value());
  }
}

TEST_CASE("a world without a data directory has no files") {
  const DataDirectory none = DataDirectory::none();
  RealClock clock;
  RealLoop loop(clock);
  RealDisk disk(loop, none);
  CHECK_FALSE(disk.open_page_file("pages", Open::create).has_value());
  CHECK_FALSE(disk.list("").has_value());
}

TEST_CASE("without a free descriptor an open works later, and names are synced all the same") {
  DiskFixture fixture;
  REQUIRE(fixture.disk.create_directory("wal").has_value());
  REQUIRE(fixture.disk.open_page_file("wal/one", Open::create).has_value());
  REQUIRE(fixture.disk.sync_directory("wal").has_value());
  const Descriptor probe(::dup(0));
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  rlimit tight = before;
  tight.rlim_cur = static_cast<rlim_t>(probe.get());
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &tight) == 0);
  const auto refused = fixture.disk.open_page_file("wal/one", Open::existing);
  const base::Status synced = fixture.disk.sync_directory("wal");
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  REQUIRE_FALSE(refused.has_value());
  CHECK_EQ(refused.error().code, base::Code::overloaded);
  CHECK(synced.has_value());
  CHECK(fixture.disk.open_page_file("wal/one", Open::existing).has_value());
}

TEST_CASE("a rename removes the old name, also if the file already has the new one") {
  DiskFixture fixture;
  REQUIRE(fixture.disk.open_page_file("old", Open::create).value()->write(0, base::as_bytes("text")).has_value());
  REQUIRE(::link(fixture.parent.path("member/old").c_str(), fixture.parent.path("member/new").c_str()) == 0);
  CHECK(fixture.disk.rename("new", "new").has_value());
  CHECK(fixture.disk.exists("new").value());
  CHECK(fixture.disk.rename("old", "new").has_value());
  CHECK_FALSE(fixture.disk.exists("old").value());
  CHECK(fixture.disk.open_page_file("new", Open::existing).value()->size().value() == 4);
}

TEST_CASE("a directory that stays open for syncs does not stand for the next one of its name") {
  DiskFixture fixture;
  for (int round = 0; round < 3; ++round) {
    REQUIRE(fixture.disk.create_directory("store-2").has_value());
    REQUIRE(fixture.disk.open_page_file("store-2/db", Open::create).has_value());
    test_system().synced.clear();
    REQUIRE(fixture.disk.sync_directory("store-2").has_value());
    struct stat status {};
    REQUIRE(::fstatat(fixture.directory.descriptor(), "store-2", &status, 0) == 0);
    REQUIRE_EQ(test_system().synced.size(), 1);
    CHECK_EQ(test_system().synced.front(), status.st_ino);
    REQUIRE(fixture.disk.remove("store-2/db").has_value());
    REQUIRE(fixture.disk.remove("store-2").has_value());
  }
}

TEST_CASE("who gives up durability has no sync performed, and is not told so") {
  DiskFixture fixture;
  REQUIRE(fixture.disk.create_directory("wal").has_value());
  fixture.disk.skip_syncs();
  test_system().synced.clear();
  CHECK(fixture.disk.sync_directory("wal").has_value());
  const auto pages = fixture.disk.open_page_file("wal/one", Open::create);
  REQUIRE(pages.has_value());
  CHECK((*pages)->sync().has_value());
  CHECK(test_system().synced.empty());
}

TEST_CASE("the free space of a disk is less than all, and more than nothing") {
  DiskFixture fixture;
  const base::Result<std::uint64_t> free = fixture.disk.free_bytes();
  REQUIRE(free.has_value());
  CHECK_GT(*free, 0);
  CHECK_LT(*free, std::uint64_t{1} << 60U);
}

}  // namespace io::real

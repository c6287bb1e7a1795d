#include "io/real/space_reclaimer.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <thread>
#include <vector>

#include "io/real/test_directory.h"
#include "io/real/test_system.h"

namespace io::real {
namespace {

constexpr std::uint64_t kLargeFileBytes = 3 * kReclaimStepBytes + 1;

struct LargeFile {
  LargeFile() {
    const Descriptor file = open(O_CREAT | O_WRONLY);
    REQUIRE(::ftruncate(file.get(), kLargeFileBytes) == 0);
    probe = open(O_PATH);
    // On a fuller disk, the reclaimer would free every file at once.
    REQUIRE_MESSAGE(std::filesystem::space(path).available > 1100U << 20U, "this test needs 1.1 GiB of free space in TMPDIR");
    test_system().file_system_type = EXT4_SUPER_MAGIC;
  }
  LargeFile(const LargeFile&) = delete;
  LargeFile& operator=(const LargeFile&) = delete;
  ~LargeFile() { test_system() = {}; }

  Descriptor open(int flags) const { return Descriptor(::open(path.c_str(), flags | O_CLOEXEC, 0600)); }

  std::uint64_t size_after_unlink(const std::string& name) {
    REQUIRE_EQ(reclaimer.unlink(AT_FDCWD, name), 0);
    CHECK_FALSE(std::filesystem::exists(name));
    while (reclaimer.pending_count() > 0) std::this_thread::yield();
    struct stat status{};
    REQUIRE(::fstat(probe.get(), &status) == 0);
    return static_cast<std::uint64_t>(status.st_size);
  }

  TestDirectory directory;
  const std::string path = directory.path("large");
  Descriptor probe;  // shows the size, but cannot read, so the kernel does not count it as a user
  SpaceReclaimer reclaimer{std::make_shared<SyncFate>()};
};

}  // namespace

TEST_CASE_FIXTURE(LargeFile, "the reclaimer syncs the directory of a deleted file, and shortens the file") {
  test_system().synced.clear();
  CHECK_EQ(size_after_unlink(path), 1);
  struct stat parent{};
  REQUIRE(::stat(directory.path(".").c_str(), &parent) == 0);
  CHECK(test_system().synced == std::vector<ino_t>{parent.st_ino});
  CHECK_EQ(reclaimer.unlink(AT_FDCWD, path), ENOENT);
}

TEST_CASE_FIXTURE(LargeFile, "a deleted file stays whole while it has a reader") {
  const Descriptor reader = open(O_RDONLY);
  CHECK_EQ(size_after_unlink(path), kLargeFileBytes);
}

TEST_CASE_FIXTURE(LargeFile, "a file stays whole while it has a name") {
  reclaim_if_unused(open(O_WRONLY));
  std::filesystem::create_symlink(path, directory.path("symbolic"));
  CHECK_EQ(size_after_unlink(directory.path("symbolic")), kLargeFileBytes);
  std::filesystem::create_hard_link(path, directory.path("hard"));
  CHECK_EQ(size_after_unlink(path), kLargeFileBytes);
}

TEST_CASE_FIXTURE(LargeFile, "without a thread, the reclaimer still deletes the file") {
  test_system().has_threads = false;
  CHECK_EQ(size_after_unlink(path), kLargeFileBytes);
}

TEST_CASE_FIXTURE(LargeFile, "the reclaimer does not hold a file that would keep a hidden name") {
  constexpr int kFuseMagic = 0x65735546;  // older headers lack it
  SUBCASE("NFS") { test_system().file_system_type = NFS_SUPER_MAGIC; }
  SUBCASE("FUSE") { test_system().file_system_type = kFuseMagic; }
  test_system().synced.clear();
  CHECK_EQ(size_after_unlink(path), kLargeFileBytes);
  CHECK(test_system().synced.empty());
}

TEST_CASE_FIXTURE(LargeFile, "the space of a pending file counts only for its own file system") {
  REQUIRE(::posix_fallocate(open(O_WRONLY).get(), 0, kLargeFileBytes) == 0);
  struct stat status{};
  REQUIRE(::fstat(probe.get(), &status) == 0);
  const Descriptor other_file_system(::open("/proc", O_PATH | O_CLOEXEC));
  std::vector<std::uint64_t> pending;
  test_system().before_sync = [&] { pending = {reclaimer.pending_bytes(probe.get()), reclaimer.pending_bytes(other_file_system.get())}; };

  CHECK_EQ(size_after_unlink(path), 1);
  CHECK(pending == std::vector<std::uint64_t>{static_cast<std::uint64_t>(status.st_blocks) * S_BLKSIZE, 0});
  CHECK_EQ(reclaimer.pending_bytes(probe.get()), 0);
}

}  // namespace io::real

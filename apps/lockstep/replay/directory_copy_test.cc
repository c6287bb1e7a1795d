#include "apps/lockstep/replay/directory_copy.h"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "apps/lockstep/replay/directory_kind.h"
#include "core/base/bytes.h"

namespace lockstep {
namespace {

namespace fs = std::filesystem;

class Folder {
 public:
  Folder() {
    std::string name = (fs::temp_directory_path() / "replay-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  ~Folder() { fs::remove_all(path); }

  void write(const std::string& name, const std::string& bytes = "x") const {
    fs::create_directories((path / name).parent_path());
    std::ofstream(path / name) << bytes;
  }
  std::string why(const std::string& name = "") const {
    const base::Status status = check_data_directory((path / name).string());
    return status ? "" : status.error().detail;
  }
  fs::path path;
};

bool contains(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("a copy contains exactly the files that a member opens, byte for byte") {
  const Folder folder;
  folder.write("LOCK", "");
  folder.write("fixtures/peer/key.pem", "secret");
  folder.write("wal/1.log", "log");
  folder.write("wal/.nfs0001", "of the volume");
  folder.write("store-2/db", std::string(20000, 'd') + "end");
  const base::Result<DirectoryCopy> copy = copy_directory(folder.path, 1U << 30U);
  REQUIRE_MESSAGE(copy, (copy ? "" : copy.error().detail));
  std::string names;
  for (const io::sim::StoredFile& file : copy->files) names += file.path + (file.bytes ? " " : "/ ");
  CHECK_EQ(names, "store-2/ store-2/db wal/ wal/1.log ");
  CHECK_EQ(copy->file_count, 2);
  std::string end(3, '?');
  copy->files[1].bytes->read(20000, base::as_writable_bytes(end));
  CHECK_EQ(end, "end");
}

TEST_CASE("more than fits into memory is refused before it is read") {
  const Folder folder;
  folder.write("wal/1.log", std::string(100000, 'l'));
  const base::Result<DirectoryCopy> copy = copy_directory(folder.path, 50000);
  REQUIRE_FALSE(copy);
  CHECK_EQ(copy.error().code, base::Code::no_space);
}

TEST_CASE("the error for a path that is not a data directory says what it is") {
  const Folder folder;
  CHECK(contains(folder.why("nowhere"), "no such directory"));
  CHECK(contains(folder.why(), "is empty"));

  folder.write("etcd/member/snap/db");
  folder.write("etcd/member/wal/0000000000000000-0000000000000000.wal");
  const std::string database = (folder.path / "etcd/member/snap/db").string();
  for (const std::string part : {"etcd", "etcd/", "etcd/member", "etcd/member/wal", "etcd/member/snap"}) {
    CAPTURE(part);
    CHECK(contains(folder.why(part), "belongs to etcd"));
    CHECK(contains(folder.why(part), database));
  }

  folder.write("ours/wal/0000000000000001.log");
  folder.write("ours/store-1/db");
  CHECK_EQ(folder.why("ours"), "");
  CHECK(contains(folder.why("ours/wal"), "use its parent, " + (folder.path / "ours").string()));
  CHECK(contains(folder.why("ours/store-1"), "use its parent, " + (folder.path / "ours").string()));
  CHECK(contains(folder.why("ours/store-1/db"), "neither a trace"));

  folder.write("half/store-1/db");
  CHECK(contains(folder.why("half"), "has a store but no WAL"));
  fs::create_symlink("/nowhere/at/all", folder.path / "half/wal");
  CHECK(contains(folder.why("half"), "links to /nowhere/at/all, which does not exist"));
  folder.write("home/notes.txt");
  CHECK(contains(folder.why("home"), "contains \"notes.txt\" but no WAL"));
  folder.write("cut/unfinished-restore/wal/1.log");
  CHECK(contains(folder.why("cut"), "restore again"));
}

}  // namespace lockstep

#include "apps/lib/client/part_file.h"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <filesystem>

#include "io/real/test_directory.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {}  // namespace

TEST_CASE("a file gets its name when it is complete, and only its owner can read it") {
  const io::real::TestDirectory directory;
  const std::string path = directory.path("backup.db");
  REQUIRE(io::real::write_file(path, "before").has_value());
  REQUIRE(io::real::write_file(path + ".part", "what a killed process has left").has_value());
  {
    base::Result<PartFile> file = PartFile::create(path);
    REQUIRE(file.has_value());
    REQUIRE(file->write("hello ").has_value());
    REQUIRE(file->write("world").has_value());
    CHECK(io::real::read_file(path).value() == "before");
    REQUIRE(file->finish().has_value());
  }
  CHECK(io::real::read_file(path).value() == "hello world");
  CHECK_FALSE(std::filesystem::exists(path + ".part"));
  struct stat found{};
  REQUIRE(::stat(path.c_str(), &found) == 0);
  CHECK((found.st_mode & 0777U) == 0600U);
}

TEST_CASE("the old file remains if the new one is not finished") {
  const io::real::TestDirectory directory;
  const std::string path = directory.path("backup.db");
  REQUIRE(io::real::write_file(path, "before").has_value());
  {
    base::Result<PartFile> file = PartFile::create(path);
    REQUIRE(file.has_value());
    REQUIRE(file->write("half").has_value());
  }
  CHECK(io::real::read_file(path).value() == "before");
  CHECK_FALSE(std::filesystem::exists(path + ".part"));
}

TEST_CASE("a second writer of the same file is refused") {
  const io::real::TestDirectory directory;
  const std::string path = directory.path("backup.db");
  const base::Result<PartFile> first = PartFile::create(path);
  REQUIRE(first.has_value());
  const base::Result<PartFile> second = PartFile::create(path);
  REQUIRE_FALSE(second.has_value());
  CHECK(second.error().code == base::Code::unavailable);
  CHECK(std::filesystem::exists(path + ".part"));
}

TEST_CASE("a directory as the target is an error, and so is a missing parent directory") {
  const io::real::TestDirectory directory;
  CHECK_FALSE(PartFile::create(directory.path()).has_value());
  const base::Result<PartFile> missing = PartFile::create(directory.path("nowhere/backup.db"));
  REQUIRE_FALSE(missing.has_value());
  CHECK(missing.error().detail.find("nowhere/backup.db.part (No such file or directory)") != std::string::npos);
}

}  // namespace lockstep

#include "io/real/whole_file.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <ostream>
#include <string>

#include "io/real/test_directory.h"

namespace io::real {

TEST_CASE("a whole file is read as it was written") {
  const TestDirectory directory;
  const std::string path = directory.path("file");
  const std::string bytes = std::string(100'000, 'x') + '\0' + "\r\n";
  REQUIRE(write_file(path, bytes, 0600).has_value());
  CHECK(read_file(path).value() == bytes);
  CHECK((std::filesystem::status(path).permissions() == std::filesystem::perms{0600}));

  REQUIRE(write_file(path, "").has_value());
  CHECK(read_file(path).value().empty());
  REQUIRE(replace_file(path, "new").has_value());
  CHECK(read_file(path).value() == "new");
}

TEST_CASE("a whole file may have as many bytes as the limit, and no more") {
  const TestDirectory directory;
  const std::string path = directory.path("file");
  REQUIRE(write_file(path, std::string(1U << 20U, 'x')).has_value());
  CHECK(read_file(path, 1).has_value());
  CHECK(read_file("/dev/zero", 1).error().detail == "cannot read /dev/zero: it has more than 1 MiB");
}

TEST_CASE("an error with a whole file has the path and the reason") {
  const TestDirectory directory;
  const std::string path = directory.path("file");
  CHECK(read_file(path).error().detail == "cannot read " + path + ": no such file or directory");
  CHECK((read_file(path).error().code == base::Code::not_found));
  CHECK((write_file("/dev/full", "x").error().code == base::Code::no_space));

  std::filesystem::create_directory(path);
  CHECK(read_file(path).error().detail == "cannot read " + path + ": is a directory");
  CHECK(write_file(path, "x").error().detail == "cannot write " + path + ": is a directory");
  CHECK(replace_file(path, "x").error().detail == "cannot write " + path + ": is a directory");
  CHECK_FALSE(std::filesystem::exists(path + ".part"));
}

}  // namespace io::real

#include "apps/lib/hosting/directory/log_directory.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <ostream>

#include "apps/lib/hosting/daemon/service_program.h"
#include "io/real/test_directory.h"

using namespace hosting;

namespace {

namespace fs = std::filesystem;

const ServiceProgram kProgram("testd", "test.Service", 1, nullptr);

// A data directory and a place for the log, and files as a member leaves them.
struct Places {
  Places() { fs::create_directory(data); }
  void add_store() const { fs::create_directory(data + "/store-1"); }
  static void add_log(const std::string& directory) {
    fs::create_directories(directory);
    std::ofstream(directory + "/0000000000000001.log") << "x";
  }
  std::string refusal() const {
    const auto place = look_at_log_directory(kProgram, data, log);
    const auto used = use_log_directory(kProgram, data, log);
    REQUIRE_FALSE(place.has_value());
    REQUIRE_FALSE(used.has_value());
    CHECK(place.error().detail == used.error().detail);
    CHECK(place.error().detail.find('\n') == std::string::npos);
    return place.error().detail;
  }
  void use() const {
    const auto used = use_log_directory(kProgram, data, log);
    REQUIRE_MESSAGE(used.has_value(), (used ? "" : used.error().detail));
    CHECK(fs::read_symlink(data + "/wal") == log);
    const auto again = use_log_directory(kProgram, data, log);
    REQUIRE_FALSE(again.has_value());
    CHECK(again.error().detail.find("in use by another process") != std::string::npos);
  }

  io::real::TestDirectory directory;
  std::string data = directory.path("data");
  std::string log = directory.path("disk/log");
};

}  // namespace

TEST_CASE("a new member gets a WAL directory, and finds it again with or without the flag") {
  const Places places;
  const auto place = look_at_log_directory(kProgram, places.data, places.log);
  REQUIRE(place.has_value());
  CHECK_FALSE(place->has_log);
  CHECK_FALSE(fs::exists(places.log));
  places.use();
  Places::add_log(places.log);
  CHECK(look_at_log_directory(kProgram, places.data, places.log + "/")->has_log);
  places.use();
  CHECK(use_log_directory(kProgram, places.data, "").has_value());
}

TEST_CASE("a WAL in another place must be moved by the operator, and nothing is lost until then") {
  Places places;
  places.add_store();
  Places::add_log(places.data + "/wal");
  CHECK(places.refusal() == "--wal-dir: the WAL of this member is in " + places.data + "/wal; stop the member, run `mv " + places.data +
                                "/wal " + places.log + "`, and start it again");
  // The mount point of the new disk already exists.
  fs::create_directories(places.log + "/lost+found");
  CHECK(places.refusal().find("`mv " + places.data + "/wal/* " + places.log + "/`") != std::string::npos);
  fs::rename(places.data + "/wal/0000000000000001.log", places.log + "/0000000000000001.log");
  places.use();

  // Move it again, to a third disk.
  const std::string old = places.log;
  places.log = places.directory.path("other");
  CHECK(places.refusal().find("`mv " + old + " " + places.log + "`") != std::string::npos);
  fs::rename(old, places.log);
  CHECK(use_log_directory(kProgram, places.data, "").error().detail.find("the WAL of this member is missing") != std::string::npos);
  places.use();
}

TEST_CASE("a member whose WAL disk is not mounted does not start a new WAL") {
  const Places places;
  places.use();
  Places::add_log(places.log);
  places.add_store();
  places.use();
  fs::rename(places.log, places.log + ".away");
  CHECK(use_log_directory(kProgram, places.data, "")
            .error()
            .detail.find("the WAL of this member is missing: there is none in " + places.log) != std::string::npos);
  fs::create_directory(places.log);
  CHECK(use_log_directory(kProgram, places.data, "").error().detail.find("mount the WAL's disk") != std::string::npos);
  CHECK(places.refusal().find("the WAL of this member is missing") != std::string::npos);
  CHECK(fs::is_empty(places.log));
}

TEST_CASE("a directory with another member's WAL or with other files is rejected") {
  const Places places;
  Places::add_log(places.log);
  CHECK(places.refusal().find("contains the WAL of another member") != std::string::npos);
  std::ofstream(places.log + "/notes.txt") << "x";
  CHECK(places.refusal().find("contains \"notes.txt\", which is not a testd WAL file") != std::string::npos);
  places.add_store();
  Places::add_log(places.data + "/wal");
  fs::remove(places.log + "/notes.txt");
  CHECK(places.refusal().find("there is a WAL in") != std::string::npos);
  fs::remove_all(places.log);
  std::ofstream(places.log) << "x";
  CHECK(places.refusal().find("is not a directory") != std::string::npos);
}

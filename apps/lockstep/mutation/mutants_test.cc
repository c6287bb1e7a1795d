#include "apps/lockstep/mutation/mutants.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

namespace lockstep {

TEST_CASE("mutants come from every folder in turn, and none from tests") {
  std::string directory = (std::filesystem::temp_directory_path() / "lockstep-test-XXXXXX").string();
  REQUIRE(::mkdtemp(directory.data()) != nullptr);
  const std::filesystem::path tree = directory;
  const std::string code = "bool f() {\n  a = b + 1;\n  if (a < b) return true;\n  return false;\n}\n";
  for (const char* const path : {"core/a/one.cc", "core/a/two.cc", "core/b/three.cc", "core/a/one_test.cc", "core/testing/four.cc"}) {
    std::filesystem::create_directories((tree / path).parent_path());
    std::ofstream(tree / path) << code;
  }
  const auto names = [&tree](std::size_t count, std::uint64_t seed) {
    std::vector<std::string> out;
    for (const Mutant& one : choose_mutants(tree, {"core"}, count, seed)) out.push_back(one.name());
    return out;
  };
  const std::vector<Mutant> four = choose_mutants(tree, {"core"}, 4, 1);
  REQUIRE(four.size() == 4);
  CHECK_EQ(four[0].folder(), "core/a");
  CHECK_EQ(four[1].folder(), "core/b");
  CHECK_EQ(four[2].folder(), "core/a");
  CHECK_EQ(four[3].folder(), "core/b");
  CHECK(names(4, 1) == names(4, 1));
  CHECK(names(4, 1) != names(4, 2));
  std::set<std::string> places;
  for (const Mutant& one : choose_mutants(tree, {"core"}, 100, 1)) CHECK(places.insert(one.place()).second);
  CHECK_EQ(places.size(), 9);  // three lines of three files
  std::filesystem::remove_all(tree);
}

TEST_CASE("the test that failed is named, not one that only printed a message") {
  constexpr std::string_view kSaid = "a.cc:1:\nTEST CASE:  it counts\n\na.cc:3: MESSAGE: 7 of 7\n\n";
  CHECK_EQ(failed_test(std::string(kSaid) + "a.cc:9:\nTEST CASE:  it adds\n\na.cc:11: ERROR: CHECK_EQ( 3, 4 ) is NOT correct!\n"),
           "it adds");
  CHECK_EQ(failed_test(std::string(kSaid) + "TEST CASE:  it lives\n\na.cc:20: FATAL ERROR: test case CRASHED: SIGSEGV\n"), "it lives");
  CHECK_EQ(failed_test(kSaid), "");
  CHECK_EQ(failed_test(""), "");
}

TEST_CASE("the survey counts by folder, and names what the simulator has missed") {
  const std::vector<Examined> all = {
      {"core/b/x.cc:3", "core/b", "`<` is `<=`", "a < b", "", 60, "", "equivalent"},
      {"core/a/y.cc:1", "core/a", "the statement is missing", "f();", "raft (cluster)", 2, ""},
      {"core/a/y.cc:9", "core/a", "`+ 1` is missing", "a + 1", "", 60, "it adds", "needs an oracle"},
  };
  CHECK_EQ(survey(all),
           "| folder | mutants | found by the search | then by unit tests | by neither |\n"
           "| --- | --- | --- | --- | --- |\n"
           "| `core/a` | 2 | 1 | 1 | 0 |\n"
           "| `core/b` | 1 | 0 | 0 | 1 |\n"
           "| all | 3 | 1 | 1 | 1 |\n"
           "\nFound by neither:\n\n- core/b/x.cc:3: `<` is `<=`, in `a < b` (equivalent)\n"
           "\nFound by unit tests alone:\n\n- core/a/y.cc:9: `+ 1` is missing, in `a + 1` (needs an oracle): it adds\n");
  const auto read = examined_from_line(to_line("n", all[1]));
  REQUIRE(read.has_value());
  CHECK_EQ(read->first, "n");
  CHECK_EQ(to_line("n", read->second), to_line("n", all[1]));
  CHECK_FALSE(examined_from_line("{\"name\": \"n\"}").has_value());
  CHECK_FALSE(examined_from_line("no line").has_value());
}

}  // namespace lockstep

#include "apps/lockstep/mutation/patch_switches.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "apps/lockstep/mutation/mutations.h"
#include "apps/lockstep/mutation/planted_bugs.h"
#include "apps/lockstep/mutation/strategies.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {

constexpr std::string_view kPatchedSource = R"(namespace n {
constexpr int kLimit = 3;
int twice(int a) { return 2 * a; }
int clamp(int a) {
  if (a < 0) {
    return 0;
  } else if (a > kLimit) {
    a = kLimit;
  }
  return a;
}
}
)";

base::Status add_hunk(SwitchedFile& file, unsigned number, const std::string& lines) {
  return file.add(number, hunks_of("Bug: text\n\n--- a/f.cc\n+++ b/f.cc\n@@ -1,1 +1,1 @@\n" + lines).at("f.cc"));
}

}  // namespace

TEST_CASE("a patched function has one body for each patch, and marks where the original reaches the change") {
  SwitchedFile file{std::string(kPatchedSource)};
  REQUIRE(add_hunk(file, 1, "-int twice(int a) { return 2 * a; }\n+int twice(int a) { return 3 * a; }\n"));
  REQUIRE(add_hunk(file, 2, "-    a = kLimit;\n"));
  REQUIRE(add_hunk(file, 3, "-  } else if (a > kLimit) {\n+  } else if (a > helper()) {\n"));
  REQUIRE(add_hunk(file, 3, " namespace n {\n+int helper();\n"));
  const std::string text = file.text();
  const auto has = [&text](std::string_view part) { return text.find(part) != std::string::npos; };
  CHECK(has("{ if (mutant::is_chosen<1>()) { return 3 * a; } else {mutant::differs<1>();  return 2 * a; }}"));
  CHECK(has("} else if (mutant::is_chosen<3>()) {"));
  CHECK(has("    mutant::differs<2>(); a = kLimit;"));
  CHECK(has("  mutant::differs<3>(); if (a < 0) {"));  // not in the branch before the changed line
  CHECK(has("namespace n {\nint helper();\n"));
}

TEST_CASE("a patch that cannot be switched is rejected, and changes nothing") {
  SwitchedFile file{std::string(kPatchedSource)};
  CHECK_FALSE(add_hunk(file, 1, "-constexpr int kLimit = 3;\n+constexpr int kLimit = 4;\n"));
  CHECK_FALSE(add_hunk(file, 1, "-  return b;\n"));
  CHECK_FALSE(add_hunk(file, 1, "   return a;\n+}\n+void more() {\n"));
  CHECK_EQ(file.text(), std::string(kMutantInclude) + std::string(kPatchedSource));
}

TEST_CASE("the search runs the scenario of every planted bug") {
  for (const Bug& bug : find_bugs(".", {})) {
    CAPTURE(bug.name);
    CHECK_GT(std::ranges::count(kStrategies, bug.scenario, &Strategy::scenario), 0);
  }
}

// A patch can apply and still not fit behind a switch, which would stop `lockstep bugs` for all of them.
TEST_CASE("every planted bug of the tree can be switched") {
  const std::vector<Bug> bugs = find_bugs(".", {});
  REQUIRE_FALSE(bugs.empty());
  std::map<std::string, SwitchedFile> files;
  unsigned number = 0;
  for (const Bug& bug : bugs) {
    CAPTURE(bug.name);
    ++number;
    for (const auto& [path, hunks] : hunks_of(io::real::read_file(bug.patch).value())) {
      CHECK(files.try_emplace(path, io::real::read_file(path).value()).first->second.add(number, hunks));
    }
  }
}

}  // namespace lockstep

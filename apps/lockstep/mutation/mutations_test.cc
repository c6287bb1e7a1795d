#include "apps/lockstep/mutation/mutations.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "apps/lockstep/mutation/planted_bugs.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {

std::vector<std::string> mutations_in(std::string_view source) {
  std::vector<std::string> out;
  for (const Mutation& one : find_mutations(source)) out.push_back(std::to_string(one.line) + ": " + one.what);
  std::sort(out.begin(), out.end());
  return out;
}

std::string planted_in(std::string_view source, std::string_view what) {
  for (const Mutation& one : find_mutations(source)) {
    if (one.what == what) return plant(source, {{7, one}}).substr(std::string_view("#include \"mutant.h\"\n#line 1\n").size());
  }
  return {};
}

}  // namespace

TEST_CASE("each line yields the mutations that fit its operators") {
  CHECK(mutations_in("void f() {\n  if (a < b && is_on(c)) {\n    g(a, b);\n  }\n}\n") ==
        std::vector<std::string>{"2: `&& is_on(c)` is missing", "2: `<` is `<=`", "2: the condition never holds",
                                 "3: `a` and `b` are exchanged", "3: the statement is missing"});
  CHECK(mutations_in("int f() {\n  return std::min(a, b);\n}\n").empty());  // it does not matter which comes first
  CHECK(mutations_in("bool f() {\n  last = first + 1;\n  return true;\n}\n") ==
        std::vector<std::string>{"2: `+ 1` is missing", "2: the statement is missing", "3: `true` is `false`"});
}

TEST_CASE("comments, assertions, logging and declarations are not mutated") {
  CHECK(mutations_in("// if (a < b) f();\n#if A == B\n/* a == b */\nconst char* text = \"a == b\";\n").empty());
  CHECK(mutations_in("void f() {\n  ASSERT(a < b);\n  world.observer.log(level, a, b);\n}\n").empty());
  CHECK(mutations_in("void f() {\n  if (const auto found = find(); found) {\n    int left;\n").empty());
  CHECK(mutations_in("std::vector<int> f(const A& a, const B& b);\n").empty());
}

TEST_CASE("a mutation is guarded by its switch") {
  CHECK(planted_in("  if (a < b) {\n", "the condition never holds") ==
        "  if (!mutant::is_chosen<7>() && (a < b) && mutant::differs<7>()) {\n");
  CHECK(planted_in("  return a && (b || c);\n", "`&& (b || c)` is missing") ==
        "  return a && (mutant::is_chosen<7>() || ((b || c)) || !mutant::differs<7>());\n");
  CHECK(planted_in("  return a || b;\n", "`|| b` is missing") ==
        "  return a || (!mutant::is_chosen<7>() && (b) && mutant::differs<7>());\n");
  CHECK(planted_in(";\n  total += 1;\n", "the statement is missing") == ";\n  if (!mutant::is_on<7>()) total += 1;\n");
}

TEST_CASE("a program enables only the mutant that LOCKSTEP_MUTANT names") {
  constexpr std::string_view kSource =
      "#include <string>\n"
      "static int less(int a, int b) {\n"
      "  return a - b;\n"
      "}\n"
      "int main() {\n"
      "  const std::string word = \"a\";\n"
      "  const unsigned size = 1;\n"
      "  int wrong = 0;\n"
      "  int two = 2, one = 1;\n"
      "  if (word.size() + size > 2) wrong += 1;\n"
      "  if (word != \"a\") wrong += 2;\n"
      "  if (less(two, one) < 1) wrong += 4;\n"
      "  if (two > 5) wrong += 8;\n"
      "  return wrong;\n"
      "}\n";
  const auto mutations = find_mutations(kSource);
  std::vector<Planted> planted;
  for (const auto& wanted : std::vector<std::pair<std::size_t, std::string>>{
           {10, "`>` is `>=`"}, {11, "`!=` is `==`"}, {12, "`two` and `one` are exchanged"}, {13, "`>` is `>=`"}}) {
    const auto found = std::find_if(mutations.begin(), mutations.end(),
                                    [&](const Mutation& one) { return one.line == wanted.first && one.what == wanted.second; });
    REQUIRE(found != mutations.end());
    planted.push_back({static_cast<unsigned>(planted.size() + 1), *found});
  }
  std::string directory = (std::filesystem::temp_directory_path() / "lockstep-test-XXXXXX").string();
  REQUIRE(::mkdtemp(directory.data()) != nullptr);
  std::ofstream(directory + "/mutant.h") << mutant_header();
  std::ofstream(directory + "/program.cc") << plant(kSource, planted);
  const std::string compile = "c++ -std=c++23 -Wall -Wextra -Werror -o " + directory + "/program " + directory + "/program.cc";
  REQUIRE(std::system(compile.c_str()) == 0);
  const auto run = [&directory](int mutant) {
    return std::system(("LOCKSTEP_MUTANT=" + std::to_string(mutant) + " " + directory + "/program").c_str()) >> 8;
  };
  CHECK_EQ(run(0), 0);
  CHECK_EQ(run(1), 1);
  CHECK_EQ(run(2), 2);
  CHECK_EQ(run(3), 4);
  // The fourth is reached, but gives the same value.
  REQUIRE(std::system(("LOCKSTEP_SURVEY=" + directory + "/survey " + directory + "/program").c_str()) == 0);
  CHECK_EQ(io::real::read_file(directory + "/survey").value(), "1 2 3 \n");
  std::filesystem::remove_all(directory);
}

}  // namespace lockstep

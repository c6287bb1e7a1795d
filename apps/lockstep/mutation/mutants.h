// apps/lockstep/mutation/mutants.h: which mistakes `lockstep mutate` plants, and what came of each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/mutation/mutations.h"

namespace lockstep {

struct Mutant {
  std::string path;  // within the tree
  Mutation mutation;

  std::string folder() const { return std::filesystem::path(path).parent_path().string(); }
  std::string place() const { return path + ":" + std::to_string(mutation.line); }
  // The same mistake in the same code has the same name, wherever the line has moved to.
  std::string name() const { return path + ": " + mutation.code + ": " + mutation.what; }
};

// Of the sources at these paths of the tree, tests left out. From each folder in turn, at most one from a line; `seed` says which.
std::vector<Mutant> choose_mutants(const std::filesystem::path& tree, const std::vector<std::string>& paths, std::size_t count,
                                   std::uint64_t seed);

// What was said against one. Empty: it was not found.
struct Examined {
  std::string place;
  std::string folder;
  std::string what;
  std::string code;
  std::string simulator;   // the oracle, and where
  double cpu_seconds = 0;  // of the simulator
  std::string unit_tests;  // the first that failed
};

// The first test that failed, by what its program printed; empty: none did. Tests that did not fail may have said something, too.
std::string failed_test(std::string_view output);

std::string to_line(const std::string& name, const Examined& examined);
// The name, and what came of it. Nothing: it is no such line.
std::optional<std::pair<std::string, Examined>> examined_from_line(std::string_view line);

// By folder how many were found by what, and then those that the simulator has not found. Markdown.
std::string survey(std::vector<Examined> all);

}  // namespace lockstep

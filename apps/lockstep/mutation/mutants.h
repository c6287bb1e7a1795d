// apps/lockstep/mutation/mutants.h: selects the mutants of `lockstep mutate`, and stores and summarizes their results.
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
  // The name has no line number, so it stays the same when the line moves.
  std::string name() const { return path + ": " + mutation.code + ": " + mutation.what; }
};

// Chooses mutants from the non-test sources under `paths`: from each folder in turn, and at most one per line. `seed` selects them.
std::vector<Mutant> choose_mutants(const std::filesystem::path& tree, const std::vector<std::string>& paths, std::size_t count,
                                   std::uint64_t seed);

// The result for one mutant. An empty `simulator` or `unit_tests` means that they did not detect it.
struct Examined {
  std::string place;
  std::string folder;
  std::string what;
  std::string code;
  std::string simulator;   // the oracle and the strategy
  double cpu_seconds = 0;  // the CPU time that the simulator used
  std::string unit_tests;  // the first that failed
  // Why the search missed it. `needs a situation`: it gave the original value in every run. `needs an oracle`: it changed a run, which
  // passed. `equivalent`: it may have given another value, but changed no run and failed no unit test.
  std::string survivor = {};
};

// The name of the first failed test in doctest's output, or an empty string. Passing tests may appear in the output too.
std::string failed_test(std::string_view output);

std::string to_line(const std::string& name, const Examined& examined);
// Returns the mutant's name and its result, or nullopt for a malformed line.
std::optional<std::pair<std::string, Examined>> examined_from_line(std::string_view line);

// A Markdown table of detections per folder, followed by the mutants that the simulator missed.
std::string survey(std::vector<Examined> all);

}  // namespace lockstep

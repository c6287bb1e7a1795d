// apps/lockstep/mutation/scoreboard.h: what the searches for planted bugs came to, kept in a file and added up.
//
// One search is one bug from one base seed. A line of the file is one search, in JSON, so that a long evening's work can be broken off
// and taken up again: what is there is not searched again, unless the patch is another one by then.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

struct Sighting {
  std::string oracle;
  std::uint64_t seed = 0;
  // Spent until then:
  double cpu_seconds = 0;
  double simulated_seconds = 0;
  std::uint64_t runs = 0;
  std::string strategy = {};
  double joint_cpu_seconds = 0;  // that the search for all bugs at once had spent in total
};

struct Search {
  std::string bug;
  std::string patch;     // a hash of its text
  std::string from;      // the issue that it is taken from, or why it is plausible; not in the file
  std::string scenario;
  std::string oracle;    // that is meant to find it
  std::uint64_t base = 0;
  std::string trouble;   // there was no search, and why
  std::uint64_t runs = 0;
  double cpu_seconds = 0;            // of all of it
  std::optional<Sighting> found;     // by the oracle that is meant to
  std::optional<Sighting> first;     // by whichever was first
  // Only of a search for all bugs at once, in which `runs` and `cpu_seconds` are those with this bug switched on:
  double simulated_seconds = 0;
  std::uint64_t failures = 0;
};

// Whether the bug has failed less than once in two CPU-minutes.
bool is_hard(const Search& search);

std::string to_line(const Search& search);
std::optional<Search> from_line(std::string_view line);  // nothing: it is no such line

// Nothing: that one is still to be done.
const Search* find(const std::vector<Search>& searches, std::string_view bug, std::string_view patch, std::uint64_t base);

// Markdown: a row for each bug, with the median and the highest CPU time until the first failure, and then the totals of each strategy. A
// search that found nothing is worse than any other.
std::string table(const std::vector<Search>& searches);

// Markdown, for one search for all bugs at once that took `cpu_seconds`: the bugs found against CPU time, the strategies that found them,
// and the failures per CPU-hour of the hard bugs.
std::string curve(const std::vector<Search>& searches, double cpu_seconds);

}  // namespace lockstep

// apps/lockstep/mutation/mutations.h: finds small changes to C++ source text that imitate typical bugs.
//
// Each mutant is guarded by a run-time switch, `mutant::is_on<N>()`, so one build contains many mutants and each process enables one.
// The code matches text and does not parse C++. The caller drops the mutants that do not compile.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

struct Mutation {
  // `text` replaces `length` bytes; its `{N}` become the number of the switch.
  struct Edit {
    std::size_t at = 0;
    std::size_t length = 0;
    std::string text;
  };

  std::size_t line = 0;     // starts at 1
  std::string what;         // "`<` is `<=`"
  std::string code;         // the line, as it is
  std::vector<Edit> edits;  // in order, within one line, not overlapping

  std::size_t begin() const { return edits.front().at; }
  std::size_t end() const { return edits.back().at + edits.back().length; }
};

// All mutations of a source file, ordered by position. Several may start at the same position.
std::vector<Mutation> find_mutations(std::string_view source);

struct Planted {
  unsigned number = 0;  // starts at 1
  Mutation mutation;
};

// The source with these mutations applied; line numbers are preserved. Requires: no two overlap.
std::string plant(std::string_view source, std::vector<Planted> mutations);

// The source with spaces in place of comments, quoted text and preprocessor directives.
std::string without_texts(std::string_view source);

inline constexpr std::string_view kMutantInclude = "#include \"mutant.h\"\n#line 1\n";
// The file `mutant.h`, which planted files include.
std::string_view mutant_header();

}  // namespace lockstep

// apps/lockstep/mutation/mutations.h: small mistakes that the author of a file could have made, found in its text.
//
// A planted mistake asks a switch, `mutant::is_on<N>()`, whether it is to show. So one build has many of them, and each process one. Nothing
// here knows C++ well: what does not compile is taken out again.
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

  std::size_t line = 0;     // from 1 on
  std::string what;         // "`<` is `<=`"
  std::string code;         // the line, as it is
  std::vector<Edit> edits;  // in order, within one line, apart from each other

  std::size_t begin() const { return edits.front().at; }
  std::size_t end() const { return edits.back().at + edits.back().length; }
};

// All of a source file, by place. Several may begin at the same one.
std::vector<Mutation> find_mutations(std::string_view source);

struct Planted {
  unsigned number = 0;  // from 1 on
  Mutation mutation;
};

// The source with these, each of whose lines keeps its number. Requires: no two overlap.
std::string plant(std::string_view source, std::vector<Planted> mutations);

// The file `mutant.h`, which planted files include.
std::string_view mutant_header();

}  // namespace lockstep

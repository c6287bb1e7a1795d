// apps/lockstep/mutation/patch_switches.h: puts many patches into one source file, each behind a switch of mutant.h.
//
// A function that a patch changes gets a patched copy of its body. Declarations that a patch adds are always there, so they must have no
// effect by themselves. A patch cannot change or remove anything else.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"

namespace lockstep {

struct Hunk {
  std::size_t line = 0;
  std::vector<std::string> lines;  // each begins with ` `, `-` or `+`, and ends with a newline
};

// The hunks of a unified diff, by path.
std::map<std::string, std::vector<Hunk>> hunks_of(std::string_view patch);

class SwitchedFile {
 public:
  explicit SwitchedFile(std::string source);

  // An error says why the patch cannot be switched, and leaves the file as it was.
  base::Status add(unsigned number, const std::vector<Hunk>& hunks);
  std::string text() const;
  // The pairs of switches that change the same function, the lower one first. If both are on, only that one has an effect there.
  std::set<std::pair<unsigned, unsigned>> rivals() const;

 private:
  struct Edit {
    std::size_t at = 0;
    std::size_t length = 0;
    std::string text;
  };
  struct Body {
    std::size_t end = 0;                          // the position of its closing brace
    std::map<unsigned, std::vector<Edit>> edits;  // by switch
  };

  void find_bodies();
  base::Result<std::vector<Edit>> edits_of(const Hunk& hunk) const;
  std::size_t statement_before(std::size_t at, std::size_t body_begin) const;
  std::string edited(std::size_t begin, std::size_t end, std::vector<Edit> edits) const;

  const std::string source_;
  const std::string code_;              // without comments and texts
  std::map<std::size_t, Body> bodies_;  // the function bodies, by the position after the opening brace
  std::vector<Edit> declarations_;
};

}  // namespace lockstep

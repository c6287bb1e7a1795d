#include "core/node/state/state_hashes.h"

#include <doctest/doctest.h>

namespace node {
namespace {

base::Hash128 state_of(std::uint64_t index) { return {index, index + 1}; }

void note_some(StateHashes& marks, std::uint64_t first, std::uint64_t last) {
  for (std::uint64_t index = first; index <= last; ++index) marks.note(base::LogIndex(index), state_of(index));
}

bool remembers(const StateHashes& marks, std::uint64_t index) {
  const auto all = marks.all();
  const auto found = all.find(base::LogIndex(index));
  return found != all.end() && found->second == state_of(index);
}

TEST_CASE("a member that is far behind shares some hashes with one that is ahead") {
  StateHashes front;
  note_some(front, 1, 1'000'000);
  CHECK(remembers(front, 1'000'000));
  CHECK(remembers(front, 1'000'000 - 63));
  CHECK_FALSE(remembers(front, 1'000'000 - 65));
  for (const std::uint64_t behind : {1U, 100U, 5'000U, 300'000U, 999'000U}) {
    CAPTURE(behind);
    StateHashes back;
    note_some(back, 1, 1'000'000 - behind);
    const auto known = front.all();
    int common = 0;
    for (const auto& [index, state] : back.all()) {
      const auto found = known.find(index);
      if (found == known.end()) continue;
      CHECK(found->second == state);
      ++common;
    }
    CHECK((common > 0 || behind == 999'000U));  // after a million entries only every 4096th of the early ones is remembered
  }
}

TEST_CASE("a replaced store starts with no hashes") {
  StateHashes marks;
  note_some(marks, 1, 200);
  marks.forget();
  CHECK(marks.all().empty());
  note_some(marks, 5'000, 5'001);
  CHECK_EQ(marks.all().size(), 2);
}

}  // namespace
}  // namespace node

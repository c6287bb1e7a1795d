#include "core/node/maintenance/state_comparison.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/number.h"
#include "core/base/text.h"

namespace node {
namespace {

constexpr base::MemberId kA(1);
constexpr base::MemberId kB(2);
constexpr base::MemberId kC(3);
constexpr base::MemberId kD(4);
constexpr base::MemberId kE(5);

// `10=x 20=y`: at index 10 the state was x.
std::map<base::LogIndex, base::Hash128> marks(std::string_view text) {
  std::map<base::LogIndex, base::Hash128> all;
  for (const std::string_view mark : base::split(text, ' ')) {
    all.emplace(base::leading_number<std::uint64_t>(mark).value(), base::Hash128{0, static_cast<std::uint64_t>(mark.back())});
  }
  return all;
}

TEST_CASE("only the member that differs from the majority is named") {
  struct Case {
    std::string_view name;
    std::vector<std::pair<base::MemberId, std::string_view>> said;
    std::size_t group_size;
    std::set<base::MemberId> known;
    std::string_view result;  // index member; `?`: uncertain; empty: no difference
  };
  const std::vector<Case> cases = {
      {"all are equal", {{kA, "10=x 11=y"}, {kB, "10=x 11=y"}, {kC, "10=x"}}, 3, {}, ""},
      {"no two members have an index in common", {{kA, "10=x"}, {kB, "11=y"}, {kC, "12=z"}}, 3, {}, ""},
      {"one of three", {{kA, "10=x"}, {kB, "10=x"}, {kC, "10=z"}}, 3, {}, "10 3"},
      {"the leader itself", {{kA, "10=z"}, {kB, "10=x"}, {kC, "10=x"}}, 3, {}, "10 1"},
      {"one lags: all agree at the index of all three, and the index of two has no majority",
       {{kA, "9=w 10=x"}, {kB, "9=w 10=z"}, {kC, "9=w"}},
       3,
       {},
       "10 0?"},
      {"the newest index at which most are counts", {{kA, "10=x 20=y"}, {kB, "10=x 20=y"}, {kC, "10=z 20=v"}}, 3, {}, "20 3"},
      {"two of two", {{kA, "10=x"}, {kB, "10=z"}}, 2, {}, "10 0"},
      {"three of three differ", {{kA, "10=x"}, {kB, "10=y"}, {kC, "10=z"}}, 3, {}, "10 0"},
      {"two of five agree, and that is no majority", {{kA, "10=x"}, {kB, "10=x"}, {kC, "10=z"}}, 5, {}, "10 0?"},
      {"a majority of five, and one is silent", {{kA, "10=x"}, {kB, "10=x"}, {kC, "10=z"}, {kD, "10=x"}}, 5, {}, "10 3"},
      {"two are wrong, the first is named", {{kA, "10=x"}, {kB, "10=y"}, {kC, "10=x"}, {kD, "10=z"}, {kE, "10=x"}}, 5, {}, "10 2"},
      {"and then the other", {{kA, "10=x"}, {kB, "10=y"}, {kC, "10=x"}, {kD, "10=z"}, {kE, "10=x"}}, 5, {kB}, "10 4"},
      {"who has an alarm is left out", {{kA, "10=x"}, {kB, "10=x"}, {kC, "10=z"}}, 3, {kC}, ""},
      {"two that are left differ", {{kA, "10=x"}, {kB, "10=y"}, {kC, "10=z"}}, 3, {kC}, "10 0?"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    MemberStates states;
    for (const auto& one : c.said) states[one.first] = marks(one.second);
    const auto found = find_difference(states, c.group_size, c.known);
    std::string result;
    if (found) result = to_text(found->index) + " " + std::to_string(found->member.value()) + (found->is_certain ? "" : "?");
    CHECK_EQ(result, c.result);
  }
}

TEST_CASE("a copy of one side of a difference makes no majority") {
  const MemberStates states = {{kA, marks("10=x 20=y 30=y")}, {kB, marks("10=x 20=z 30=z")}, {kC, marks("30=y")}};
  CHECK_EQ(find_difference(states, 3, {}, {}, {{kC, base::LogIndex(25)}})->member, base::MemberId::none);
  CHECK_EQ(find_difference(states, 3, {}, {}, {{kC, base::LogIndex(10)}})->member, kB);
}

}  // namespace
}  // namespace node

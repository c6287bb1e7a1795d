#include "core/etcd/maintenance/hash_comparison.h"

#include <doctest/doctest.h>

namespace etcd {
namespace {

constexpr base::MemberId kSelf(1);
constexpr base::MemberId kSecond(2);
constexpr base::MemberId kThird(3);

mvcc::KvHash own(std::uint32_t hash, std::int64_t revision, std::uint64_t compacted) { return {hash, mvcc::Revision(compacted), revision}; }

std::string named_by(const HashVerdict& verdict) {
  std::string text;
  for (const base::MemberId member : verdict.members) text += std::to_string(member.value()) + " ";
  return text;
}

TEST_CASE("the periodic check names who cannot be right, and one at a time") {  // behaviour reference §8.3
  struct Case {
    std::string_view name;
    mvcc::KvHash after;
    std::vector<PeerHash> others;
    std::string_view named;
  };
  const mvcc::KvHash before = own(7, 20, 5);
  const std::vector<Case> cases = {
      {"all agree", own(7, 20, 5), {{kSecond, 20, 5, 7}, {kThird, 20, 5, 7}}, ""},
      {"no member has responded", own(7, 20, 5), {}, ""},
      {"keys were written meanwhile", own(8, 23, 5), {{kSecond, 22, 5, 7}}, ""},
      {"this member has two hashes", own(8, 20, 5), {{kSecond, 20, 5, 7}}, "1 "},
      {"another hash", own(7, 20, 5), {{kSecond, 20, 5, 7}, {kThird, 20, 5, 9}}, "3 "},
      {"two of them", own(7, 20, 5), {{kSecond, 20, 5, 8}, {kThird, 20, 5, 9}}, "2 "},
      {"another compacted revision says nothing", own(7, 20, 6), {{kSecond, 20, 6, 9}, {kThird, 20, 4, 9}}, ""},
      {"a revision above the leader's", own(7, 20, 5), {{kSecond, 24, 5, 7}}, "2 "},
      {"a compacted revision above the leader's", own(7, 20, 5), {{kSecond, 20, 6, 9}}, "2 "},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    CHECK_EQ(named_by(judge_hashes(kSelf, before, c.after, c.after.revision, c.others)), c.named);
  }
}

TEST_CASE("the compaction check names the minority, or no member if there is no majority") {
  struct Case {
    std::string_view name;
    std::vector<PeerHash> others;
    std::size_t group_size;
    std::string_view named;
    std::size_t comparable;
  };
  const std::vector<Case> cases = {
      {"all agree", {{kSecond, 20, 5, 7}, {kThird, 20, 5, 7}}, 3, "", 2},
      {"one was compacted otherwise", {{kSecond, 20, 5, 7}, {kThird, 20, 4, 9}}, 3, "", 1},
      {"one differs", {{kSecond, 20, 5, 7}, {kThird, 20, 5, 9}}, 3, "3 ", 2},
      {"the leader differs", {{kSecond, 20, 5, 9}, {kThird, 20, 5, 9}}, 3, "1 ", 2},
      {"two differ from each other", {{kSecond, 20, 5, 8}, {kThird, 20, 5, 9}}, 3, "0 ", 2},
      {"one of two", {{kSecond, 20, 5, 8}}, 2, "0 ", 1},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    CHECK_EQ(named_by(judge_compaction(kSelf, own(7, 20, 5), c.others, c.group_size)), c.named);
    CHECK_EQ(comparable_count(own(7, 20, 5), c.others), c.comparable);
  }
}

}  // namespace
}  // namespace etcd

#include "apps/lib/runs/campaign/cause.h"

#include <doctest/doctest.h>

#include <set>

namespace runs::campaign {

TEST_CASE("failures have one cause if their messages differ only in names, numbers and values") {
  struct Case {
    std::string first;
    std::string second;
    bool is_one_cause;
  };
  const Case cases[] = {
      {"member m1 has applied up to index 7", "member m3 has applied up to index 190", true},
      {"client 1 (Get a) received {value: \"x\"}", "client 2 (List) received {rows {name: \"y\"}}", true},
      {"m1, m2 and m3 waited for 1.5 s", "m4 waited for 20 s", true},
      {"the invariant \"no job is lost\" is false", "the invariant \"no job runs twice\" is false", false},
      {"member m1 knows no leader", "member m1 is not ready", false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.first);
    const Cause first = cause_of({sim::VerdictKind::safety, "member lists", c.first}, {});
    CHECK(first.id.starts_with("member-lists-"));
    CHECK_EQ(first.id == cause_of({sim::VerdictKind::safety, "member lists", c.second}, {}).id, c.is_one_cause);
    CHECK_NE(first.id, cause_of({sim::VerdictKind::safety, "store", c.first}, {}).id);
  }
  CHECK_NE(cause_of({sim::VerdictKind::crash, "process", "ASSERT(rows[0] > 1)"}, {}).id,
           cause_of({sim::VerdictKind::crash, "process", "ASSERT(rows[1] > 1)"}, {}).id);
}

TEST_CASE("an oracle with countless messages has eleven findings, and hides no other oracle") {
  std::map<std::string, Finding> findings;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    findings[cause_of({sim::VerdictKind::safety, "model", std::string(3, letter)}, findings).id].oracle = "model";
  }
  CHECK_EQ(findings.size(), 11);
  CHECK_EQ(cause_of({sim::VerdictKind::safety, "model", "aaa"}, findings).text, "aaa");
  CHECK_EQ(cause_of({sim::VerdictKind::safety, "store", "zzz"}, findings).text, "zzz");
}

}  // namespace runs::campaign

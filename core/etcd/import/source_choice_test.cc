#include "core/etcd/import/source_choice.h"

#include <doctest/doctest.h>

#include <string>

#include "core/etcd/import/test_files.h"

namespace etcd {
namespace {

// Member 2 of the voters 1 to 3 and the learner 4. Its log ends at 5/10.
struct ChoiceFixture {
  ChoiceFixture() {
    own.log = log_of(2, 5, 10);
    for (std::uint64_t id = 1; id <= 4; ++id) own.members.current[base::MemberId(id)].is_learner = id == 4;
    waiting(2, 5, 10);
  }
  // All databases are at one position, and differ if `keys` does.
  static DatabaseReport database_with(std::uint64_t keys) {
    DatabaseReport database;
    database.add_key_hashes()->set_live(keys);
    database.add_revision_ranges();
    return database;
  }
  static EtcdLog log_of(std::uint64_t member, std::uint64_t term, std::uint64_t index) {
    return {{base::ClusterId(7), base::MemberId(member)}, base::Term(term), {}, testing::entry_id(term, index), true, {}};
  }
  ImportReport& waiting(std::uint64_t member, std::uint64_t term, std::uint64_t index) {
    return reports[base::MemberId(member)] = own_report(log_of(member, term, index), database_with(1), std::nullopt);
  }
  ImportReport& importing(std::uint64_t member, std::uint64_t source, std::uint64_t term, std::uint64_t index) {
    return reports[base::MemberId(member)] =
               own_report(log_of(member, 1, 1), database_with(1), ImportSource{base::MemberId(source), testing::entry_id(term, index)});
  }
  // The source, `wait`, or the error.
  std::string choice() const {
    const base::Result<SourceChoice> chosen = choose_source(own, reports);
    if (!chosen) return chosen.error().detail;
    return chosen->source ? base::to_text(chosen->source->member) : "wait";
  }

  EtcdDirectory own;
  std::map<base::MemberId, ImportReport> reports;
};

TEST_CASE_FIXTURE(ChoiceFixture, "the voter with the most up-to-date log is the source, once all voters have reported") {
  waiting(1, 4, 99);
  waiting(4, 5, 11);
  CHECK_EQ(choice(), "wait");
  reports[base::MemberId(3)] = {};  // it has lost its data
  CHECK_EQ(choice(), "wait");
  waiting(3, 5, 10).set_term(8);
  CHECK_EQ(choice(), "2");
  CHECK_EQ(choose_source(own, reports)->term, base::Term(8));
  waiting(1, 5, 10);  // the lower ID wins a tie
  CHECK_EQ(choice(), "wait");
}

TEST_CASE_FIXTURE(ChoiceFixture, "a member follows the source only after the source has finished") {
  ImportReport& source = importing(3, 3, 5, 10);
  waiting(1, 5, 9);
  CHECK_EQ(choice(), "wait");
  source.set_is_finished(true);
  CHECK_EQ(choice(), "3");
  reports.erase(base::MemberId(1));
  CHECK_EQ(choice(), "3");
  reports.erase(base::MemberId(3));
  importing(4, 3, 5, 10).set_is_finished(true);  // a learner is no majority
  CHECK_EQ(choice(), "wait");
}

TEST_CASE_FIXTURE(ChoiceFixture, "a member refuses an import that would lose its data or its promises") {
  std::string expected = "member 1 belongs to an earlier import";
  SUBCASE("etcd ran again after that import") { importing(1, 1, 5, 9); }
  SUBCASE("this member was the source, and went back") { importing(1, 2, 5, 10).set_is_finished(true); }
  SUBCASE("this member has run since") {
    importing(1, 1, 5, 10).set_has_seen_caller(true);
    expected = "member 1 has seen this member run";
  }
  SUBCASE("only this member has been restored so far") {
    own.log.last.term = base::Term(1);
    importing(1, 1, 5, 10).set_has_seen_caller(true);
    expected = "member 1 still runs the cluster as it was before this directory was restored";
  }
  SUBCASE("another cluster") {
    waiting(1, 1, 1).set_cluster_id(6);
    expected = "member 1 is not what responds";
  }
  CHECK_EQ(choice().substr(0, expected.size()), expected);
}

TEST_CASE_FIXTURE(ChoiceFixture, "the source's database is one that no majority contradicts") {
  DatabaseReport& best = *waiting(1, 5, 11).mutable_database();
  ImportReport& third = waiting(3, 5, 9);
  std::string expected = "2";
  SUBCASE("the best log has a diverged database") {
    best = database_with(7);
    // Member 1 must not take the record for that of an import before its last run of etcd.
    CHECK(choose_source(own, reports)->source->last == testing::entry_id(5, 11));
    CHECK_EQ(choose_source(own, reports)->rejected.at(base::MemberId(1)), "differs from the majority in its keys");
  }
  SUBCASE("or an unreadable one") { best.set_is_unreadable(true); }
  SUBCASE("a report lacks the hashes for a position") {
    best = database_with(7);
    third.mutable_database()->clear_key_hashes();
    expected = "wait";
  }
  SUBCASE("all three differ") {
    best = database_with(7);
    *third.mutable_database() = database_with(8);
    expected = "no majority confirms a member's database: that of member 1";
  }
  SUBCASE("one against one") {
    best = database_with(7);
    third.mutable_database()->set_is_unreadable(true);
    expected = "no majority confirms a member's database: members 1 and 2 have different keys";
  }
  SUBCASE("the only readable database may lack acknowledged writes") {
    best.set_is_unreadable(true);
    waiting(3, 5, 11).mutable_database()->set_is_unreadable(true);
    expected = "no majority confirms";
  }
  SUBCASE("an earlier build expects the best log to be the source") {
    best.set_is_unreadable(true);
    third.clear_database();
    expected = "no majority confirms";
  }
  CHECK_EQ(choice().substr(0, expected.size()), expected);
}

}  // namespace
}  // namespace etcd

#include "sim/oracles/repair_oracles.h"

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

#include "sim/oracles/test_events.h"

namespace sim {

namespace {

// Member m1 has voted in term 2, and has acknowledged the entries 1 to 3 of that term.
struct RepairedMember final : Truth {
  RepairedMember() {
    for (const char* name : {"m1", "m2", "m3"}) emit_event(recovered({}, 0), name);
    emit_event(io::PartTaken{base::Term(2), io::Part::follower, member_id("m1"), member_id("m2")});
    vote(2, "m2");
    for (std::uint64_t index = 1; index <= 3; ++index) emit_event(appended(2, index));
    emit_event(io::AppendAnswered{member_id("m2"), base::Term(2), base::LogIndex(3), true});
  }
  base::Duration now() const override { return {}; }
  std::string durable_bytes(std::string_view /*member*/, std::string_view /*path*/, std::uint64_t /*offset*/,
                            std::uint64_t /*size*/) const override {
    return "vote";
  }
  bool is_store_durable(std::string_view /*member*/, base::StoreGeneration /*generation*/) const override { return true; }

  void emit_event(const io::Event& event, std::string_view member = "m1") {
    const io::Event told = told_by(member, event, encoded);
    for (Oracle* const oracle : std::vector<Oracle*>{&logs, &configurations, &ledger, &promises, &fence}) oracle->on_event(member, told);
  }
  void vote(std::uint64_t term, std::string_view candidate) {
    emit_event(io::WroteVote{"wal/1", 0, "vote", base::Term(term), member_id(candidate)});
    emit_event(io::LogSynced{});
  }
  void restart(std::uint64_t first_kept, base::EntryId last, std::uint64_t applied) {
    io::Recovered event = recovered(last, applied);
    event.first_kept = base::LogIndex(first_kept);
    emit_event(event);
  }
  void fence_store() {
    ledger.on_store_spoilt("m1");
    fence.on_store_given_up("m1");
    fence.on_store_fenced("m1");
  }

  const std::string encoded = raft::encode(group_of("m1 m2 m3"));
  Findings findings;
  GroupLog logs{findings};
  Configurations configurations{logs, founders_of("m1 m2 m3"), findings};
  CommittedLog committed{logs, configurations, findings, nullptr};
  Ledger ledger{*this, logs, configurations, committed, findings, true};
  PromiseOracle promises{logs, ledger, findings};
  FenceOracle fence{ledger, findings};
};

struct RepairCase {
  std::string_view name;
  std::function<void(RepairedMember&)> run;
  std::string_view finding;  // empty: the run is correct
};

void check_repair_cases(std::string_view oracle, const std::vector<RepairCase>& cases) {
  for (const RepairCase& c : cases) {
    CAPTURE(c.name);
    RepairedMember member;
    REQUIRE(member.findings.is_clean());
    c.run(member);
    REQUIRE_EQ(member.findings.is_clean(), c.finding.empty());
    if (c.finding.empty()) continue;
    CHECK_EQ(member.findings.verdict().oracle, oracle);
    CHECK_MESSAGE(member.findings.verdict().message.find(c.finding) != std::string::npos, member.findings.verdict().message);
  }
}

}  // namespace

TEST_CASE("a member keeps its vote and its acknowledged entries for as long as it keeps its ID") {
  check_repair_cases(
      PromiseOracle::kName,
      {
          {"it restarts with everything", [](RepairedMember& m) { m.restart(1, id(2, 3), 0); }, ""},
          {"it drops entries that its store holds", [](RepairedMember& m) { m.restart(3, id(2, 3), 2); }, ""},
          {"it drops an entry above its store", [](RepairedMember& m) { m.restart(3, id(2, 3), 1); }, "dropped its log up to index 2"},
          {"it loses the last entry", [](RepairedMember& m) { m.restart(1, id(2, 2), 0); }, "without the acknowledged"},
          {"a leader replaces entries",
           [](RepairedMember& m) {
             m.emit_event(appended(3, 2));
             m.restart(1, id(3, 2), 0);
           },
           ""},
          {"a snapshot covers its log", [](RepairedMember& m) { m.emit_event(io::LogReplaced{id(2, 3), m.encoded}); }, ""},
          {"an older snapshot resets its log", [](RepairedMember& m) { m.emit_event(io::LogReplaced{id(2, 2), m.encoded}); },
           "discarded its log"},
          {"it votes in a later term", [](RepairedMember& m) { m.vote(3, "m3"); }, ""},
          {"it votes twice in a term", [](RepairedMember& m) { m.vote(2, "m3"); }, "forgot its vote"},
          {"its ID outlives its disk",
           [](RepairedMember& m) {
             m.promises.on_disk_lost("m1");
             m.restart(1, {}, 0);
           },
           "under its old ID"},
      });
}

TEST_CASE("only a corrupted store is fenced, and a fenced store is not used") {
  const auto fenced = [](const std::function<void(RepairedMember&)>& then) {
    return [then](RepairedMember& m) {
      m.fence_store();
      then(m);
    };
  };
  const auto restart_with = [](std::uint64_t generation) {
    return [generation](RepairedMember& m) {
      io::Recovered event = recovered(id(2, 3), 0);
      event.store.generation = base::StoreGeneration(generation);
      m.fence.on_start("m1");
      m.emit_event(event);
      m.fence.on_ready("m1");
    };
  };
  check_repair_cases(FenceOracle::kName,
                     {
                         {"a sound store is given up", [](RepairedMember& m) { m.fence.on_store_given_up("m1"); }, "no fault corrupted it"},
                         {"it goes on appending", fenced([](RepairedMember& m) { m.emit_event(appended(2, 4)); }), ""},
                         {"it serves", fenced([](RepairedMember& m) { m.fence.on_ready("m1"); }), "serves clients"},
                         {"it applies", fenced([](RepairedMember& m) { m.emit_event(io::Applied{id(2, 1), {}, {}}); }), "applied an entry"},
                         {"it sends a snapshot",
                          fenced([](RepairedMember& m) { m.emit_event(io::SnapshotBegun{member_id("m2"), id(2, 1)}); }), "sent a snapshot"},
                         {"it restarts with the same store", fenced(restart_with(1)), "that it had fenced"},
                         {"it restarts with the next store", fenced(restart_with(2)), ""},
                     });
}

}  // namespace sim

// sim/oracles/repair_oracles.h: the safety rules of self-repair. They apply to runs in which members repair themselves.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sim/oracles/group_log.h"
#include "sim/oracles/ledger.h"
#include "sim/oracles/oracle.h"

namespace sim::inline lockstep_internal {

// No process runs Raft under an ID unless it has that ID's vote, and every entry that it has acknowledged. Entries that a leader has replaced
// are excepted, and so are those that its store or a snapshot covers.
class PromiseOracle final : public Oracle {
 public:
  static constexpr std::string_view kName = "promises";
  // All references outlive it. `logs` and `ledger` receive each event first.
  PromiseOracle(const GroupLog& logs, const Ledger& ledger, Findings& findings) : logs_(logs), ledger_(ledger), findings_(findings) {}

  void on_event(std::string_view member, const io::Event& event) override;
  void on_wipe(std::string_view member) override { members_.erase(std::string(member)); }
  void on_disk_lost(std::string_view member) { members_[std::string(member)].is_disk_lost = true; }

 private:
  struct Vote {
    base::Term term;
    base::MemberId voted_for;
  };
  struct Member {
    base::Term term;
    base::EntryId acknowledged;
    Vote written;
    Vote synced;
    bool is_disk_lost = false;
  };

  // Whether the log that ends with `last` has the entry.
  bool leads_to(base::EntryId entry, base::EntryId last) const;
  void on_recovered(std::string_view name, Member& member, const io::Recovered& recovered);
  void report_violation(std::string_view name, const std::string& what);

  const GroupLog& logs_;
  const Ledger& ledger_;
  Findings& findings_;
  std::map<std::string, Member> members_;
};

// A member gives up only a corrupted store. From then on it applies nothing, sends no snapshot, and does not become ready. Once the fence is
// durable, no later process uses that store.
class FenceOracle final : public Oracle {
 public:
  static constexpr std::string_view kName = "fence";
  FenceOracle(const Ledger& ledger, Findings& findings) : ledger_(ledger), findings_(findings) {}

  void on_start(std::string_view member) override { members_[std::string(member)].has_given_up = false; }
  void on_event(std::string_view member, const io::Event& event) override;
  void on_wipe(std::string_view member) override { members_.erase(std::string(member)); }
  void on_store_given_up(std::string_view member);
  void on_store_fenced(std::string_view member);
  void on_ready(std::string_view member);
  // This process of the member runs without its store.
  bool has_given_up(std::string_view member) const;

 private:
  struct Member {
    bool has_given_up = false;
    base::StoreGeneration store;   // the one that it works on
    base::StoreGeneration fenced;  // 0: none
  };
  void report_violation(std::string_view name, const std::string& what);

  const Ledger& ledger_;
  Findings& findings_;
  std::map<std::string, Member, std::less<>> members_;
};

}  // namespace sim

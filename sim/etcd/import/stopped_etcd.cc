#include "sim/etcd/import/stopped_etcd.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

#include "core/api/kv.pb.h"
#include "core/etcd/import/test_files.h"
#include "core/etcd/restore/test_backup.h"
#include "io/disk.h"
#include "io/sim/decisions.h"
#include "sim/addresses.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

namespace files = ::etcd::testing;

// An entry of etcd's log, and what it means.
struct Step {
  ::etcd::EtcdEntry entry;
  std::string key = {};    // empty: the entry changes no key
  std::string value = {};  // empty: it deletes the key
  std::int64_t compacts_at = 0;
};
using Steps = std::span<const Step>;

// Applies the steps to `database`, and returns the state. Compactions have deleted their records only up to revision `deleted_up_to`.
std::string apply_steps(Steps steps, files::TestBackup& database, std::int64_t deleted_up_to = 0) {
  std::map<std::string, std::string> keys;
  std::map<std::string, std::string> current_records;
  std::map<std::string, std::int64_t> superseded_at;  // by record
  for (const Step& step : steps) {
    if (step.compacts_at > 0) {
      database.compact(step.compacts_at, "scheduledCompactRev");
      for (const auto& [record, revision] : superseded_at) {
        if (revision <= step.compacts_at && record < files::revision_key(deleted_up_to + 1)) database.file["key"].erase(record);
      }
    }
    const bool is_deletion = step.value.empty();
    if (!is_deletion) keys[step.key] = key_text(step.key, step.value, database.put(step.key, step.value).revision);
    else if (keys.erase(step.key) > 0) database.erase(step.key);
    else continue;
    const std::string record = files::revision_key(database.revision, 0, is_deletion);
    superseded_at.emplace(std::exchange(current_records[step.key], record), database.revision);
    if (is_deletion) superseded_at.emplace(record, database.revision);
  }
  std::string text;
  for (const auto& key : keys) text += key.second;
  return state_text(database.revision, text);
}

std::string database_after(Steps steps, std::int64_t deleted_up_to = 0) {
  files::TestBackup database;
  apply_steps(steps, database, deleted_up_to);
  database.file["meta"]["consistent_index"] = files::big_endian(steps.size());
  return database.file.bytes();
}

class EtcdDraft {
 public:
  explicit EtcdDraft(const Plan& plan) : plan_(plan), decisions_(plan.seed) {}

  StoppedEtcd draw() {
    draw_history();
    draw_divergence();
    out_.has_wal_directory = below("etcd-wal-dir", 0, 4) == 0;
    const std::uint64_t first = below("etcd-quorum", 0, voters_of(plan_));
    for (std::uint32_t member = 0; member < plan_.members; ++member) {
      const bool is_of_quorum = member < voters_of(plan_) && (first + member) % voters_of(plan_) < quorum_of(voters_of(plan_));
      draw_member(member, is_of_quorum || witnesses_.contains(member));
    }
    return std::move(out_);
  }

 private:
  std::uint64_t below(std::string_view purpose, std::uint64_t identity, std::uint64_t bound) {
    return decisions_.below(purpose, {identity}, bound);
  }
  // Draws a number in [first, last].
  std::size_t within(std::string_view purpose, std::uint64_t identity, std::size_t first, std::size_t last) {
    return first + below(purpose, identity, last - first + 1);
  }

  // Equal entry IDs give equal steps.
  Step draw_write(base::EntryId id) {
    const std::uint64_t name = id.term.value() << 32U | id.index.value();
    const std::string key = "k" + std::to_string(below("etcd-key", name, 4));
    if (below("etcd-is-deletion", name, 4) == 0) {
      etcdserverpb::DeleteRangeRequest request;
      request.set_key(key);
      return {{id, false, files::etcd_request(5, request)}, key};
    }
    etcdserverpb::PutRequest request;
    request.set_key(key);
    request.set_value(base::to_text(id));
    return {{id, false, files::etcd_request(4, request)}, key, request.value()};
  }

  Step draw_compaction(base::EntryId id) {
    files::TestBackup database;
    apply_steps(history_, database);
    if (database.revision == compacted_) return draw_write(id);
    compacted_ += 1 + static_cast<std::int64_t>(
                          below("etcd-compacts-at", id.index.value(), static_cast<std::uint64_t>(database.revision - compacted_)));
    etcdserverpb::CompactionRequest request;
    request.set_revision(compacted_);
    return {{id, false, files::etcd_request(7, request)}, "", "", compacted_};
  }

  void add_change(std::uint32_t type, base::MemberId member, const std::string& context) {
    history_.push_back({{files::entry_id(1, history_.size() + 1), true, files::member_change(type, member.value(), context)}});
  }

  // Leaders have odd terms. An even term is that of a leader whose entries reached one follower at most.
  void draw_history() {
    const base::MemberId removed(0xdead);
    add_change(0, removed, files::member_json("http://removed:2380"));
    for (std::uint32_t member = 0; member < plan_.members; ++member) {
      const bool is_learner = member >= voters_of(plan_);
      members_.current[stopped_member_id(member)] = {"", {peer_url(member)}, is_learner};
      const bool is_promoted = !is_learner && below("etcd-is-promoted", member, 2) == 0;
      add_change(is_learner || is_promoted ? 3 : 0, stopped_member_id(member),
                 files::member_json(peer_url(member), is_learner || is_promoted));
      if (is_promoted) add_change(0, stopped_member_id(member), R"({"isPromote":true})");
    }
    add_change(1, removed, "");
    members_.removed.insert(removed);
    changes_ = history_.size();
    const bool compacts = size_of(plan_, kEtcdCompacts) > 0 && size_of(plan_, kEtcdDivergence) == 0;
    std::uint64_t term = 1;
    for (const std::size_t size = within("etcd-entries", 0, changes_ + 1, 60); history_.size() < size;) {
      const bool is_election = below("etcd-election", history_.size(), 8) == 0;
      term += is_election ? 2 : 0;
      const base::EntryId id = files::entry_id(term, history_.size() + 1);
      if (is_election) history_.push_back({{id, false, ""}});
      else if (compacts && below("etcd-is-compaction", history_.size(), 6) == 0) history_.push_back(draw_compaction(id));
      else history_.push_back(draw_write(id));
    }
    committed_ = within("etcd-committed", 0, std::max(changes_, history_.size() - 4), history_.size());
  }

  // The divergence is one that the databases show: at least one other voter has applied the affected put. After a lost put, both have also
  // applied a later one, or the same entries.
  void draw_divergence() {
    const auto kind = static_cast<EtcdDivergence>(size_of(plan_, kEtcdDivergence));
    std::vector<std::size_t> puts;  // newest first, because only current values show in a read
    for (std::size_t at = committed_; at-- > 0;) {
      if (!history_[at].value.empty()) puts.push_back(at);
    }
    const std::uint32_t voters = voters_of(plan_);
    if (kind == EtcdDivergence::none || puts.empty() || voters < 2) return;
    const std::size_t age = below("etcd-diverged-put", 0, std::min<std::size_t>(puts.size(), 3));
    diverged_at_ = puts[age];
    witnessed_ = diverged_at_ + 1;
    if (kind == EtcdDivergence::lost_write) witnessed_ = age == 0 ? committed_ : puts[age - 1] + 1;
    // The first member wins a tie between equal logs.
    const auto member = static_cast<std::uint32_t>(below("etcd-first-diverges", 0, 2) * below("etcd-diverged-member", 0, voters));
    const bool do_others_lag = size_of(plan_, kEtcdWitnessesLag) > 0;
    witnesses_ = {member, (member + 1) % voters};
    for (std::uint32_t other = 0; other < voters && !do_others_lag; ++other) witnesses_.insert(other);
    out_.diverged = {member, kind, "", 0, voters > 2 && !do_others_lag};
  }

  // Writes the database that has applied `steps` to `path`.
  void draw_database(std::uint32_t member, Steps steps, const std::string& path) {
    std::string& bytes = out_.files.back()[path];
    const bool has_diverged = out_.diverged && out_.diverged->member == member;
    std::vector<Step> applied(steps.begin(), steps.end());
    if (has_diverged && out_.diverged->kind == EtcdDivergence::lost_write) applied[diverged_at_] = {};
    bytes = database_after(applied, static_cast<std::int64_t>(below("etcd-deleted-up-to", member, history_.size())));
    if (!has_diverged || out_.diverged->kind == EtcdDivergence::lost_write) return;
    out_.diverged->path = path;
    out_.diverged->offset = bytes.find(steps[diverged_at_].value);
    if (out_.diverged->kind == EtcdDivergence::changed_value) bytes.at(out_.diverged->offset) ^= 1;
  }

  // The entries that a deposed leader appended after `log`, which the next leader replaces.
  std::vector<Step> draw_lost_entries(std::uint32_t member, Steps log) {
    std::vector<Step> lost;
    const base::Term term = log.back().entry.id.term;
    if (log.size() == history_.size() || history_[log.size()].entry.id.term == term) return lost;
    for (const std::uint64_t count = below("etcd-lost-entries", member, 12); lost.size() < count;)
      lost.push_back(draw_write({term.next(), base::LogIndex(log.size() + lost.size() + 1)}));
    return lost;
  }

  void draw_member(std::uint32_t member, bool is_of_quorum) {
    std::size_t shared = within("etcd-log-end", member, is_of_quorum ? committed_ : changes_, history_.size());
    if (out_.diverged && out_.diverged->member == member && below("etcd-diverged-is-ahead", 0, 4) > 0) shared = history_.size();
    // Lagging logs often end just before an election, where they can diverge.
    if (!is_of_quorum && below("etcd-diverges", member, 2) == 0) {
      while (shared > changes_ && (shared == history_.size() || !history_[shared].entry.data.empty())) --shared;
    }
    std::vector<Step> log(history_.begin(), history_.begin() + static_cast<std::ptrdiff_t>(shared));
    for (Step& step : draw_lost_entries(member, log)) log.push_back(std::move(step));
    const std::size_t known = std::min(shared, committed_);
    const std::size_t applied = within("etcd-applied", member, witnesses_.contains(member) ? witnessed_ : 0, known);
    const std::size_t commit = within("etcd-commit", member, changes_, known);
    const bool has_snapshot = std::min(applied, commit) >= changes_ && below("etcd-has-snapshot", member, 2) == 0;
    const std::size_t snapshot = has_snapshot ? within("etcd-snapshot", member, changes_, std::min(applied, commit)) : 0;
    const bool is_received = has_snapshot && below("etcd-snapshot-is-received", member, 3) == 0;

    StoppedEtcd::Files& out = out_.files.emplace_back();
    if (is_received) out["member/snap/db"] = database_after({});
    else draw_database(member, Steps(log).first(applied), "member/snap/db");
    if (has_snapshot) {
      const base::EntryId last = log[snapshot - 1].entry.id;
      const std::string name = files::numbered_name(last.term.value(), snapshot);
      out["member/snap/" + name + ".snap"] = files::snapshot_file(last, members_);
      // The member was killed before it renamed the leader's database.
      if (is_received) draw_database(member, Steps(log).first(applied), "member/snap/" + name.substr(17) + ".snap.db");
    }
    const std::uint64_t term = log.back().entry.id.term.value() + below("etcd-later-term", member, 3);
    for (files::TestWal::File& file : draw_wal(member, log, is_received ? snapshot : 0, snapshot, {term, commit}))
      out[(out_.has_wal_directory ? "wal/" : "member/wal/") + file.name] = std::move(file.bytes);

    if (member >= voters_of(plan_)) return;
    out_.term = std::max(out_.term, term);
    for (std::size_t end = committed_; shared >= committed_ && end <= log.size(); ++end) {
      files::TestBackup ignored;
      out_.valid_states.insert(apply_steps(Steps(log).first(end), ignored));
    }
  }

  struct EtcdState {
    std::uint64_t term = 0;
    std::size_t commit = 0;
  };

  // The WAL lacks the first `skipped` entries.
  std::vector<files::TestWal::File> draw_wal(std::uint32_t member, Steps log, std::size_t skipped, std::size_t snapshot, EtcdState state) {
    files::TestWal wal({kStoppedCluster, stopped_member_id(member)});
    for (std::size_t at = 0; at < log.size(); ++at) {
      const std::uint64_t name = std::uint64_t{member} << 32U | at;
      const bool is_replaced = at >= changes_ && at > skipped && log[at].entry.id.term.value() % 2 == 1;
      for (const Step& lost : is_replaced ? draw_lost_entries(member, log.first(at)) : std::vector<Step>()) wal.entry(lost.entry);
      if (at >= skipped) wal.entry(log[at].entry);
      if (at + 1 == snapshot) wal.snapshot(log[at].entry.id);
      if (at >= skipped && below("etcd-cut", name, 20) == 0) wal.cut();
    }
    wal.state(state.term, state.commit);
    std::string& last = wal.files.back().bytes;
    if (below("etcd-is-torn", member, 3) == 0) {
      const std::size_t next_sector = (last.size() / io::kSectorBytes + 1) * io::kSectorBytes;
      wal.entry({{log.back().entry.id.term, log.back().entry.id.index.next()}, false, std::string(3 * io::kSectorBytes, 'x')});
      last.resize(next_sector + io::kSectorBytes * below("etcd-torn-at", member, 2));
    }
    last.resize(last.size() + 8 * io::kSectorBytes);
    return std::move(wal.files);
  }

  const Plan& plan_;
  io::sim::Decisions decisions_;
  std::vector<Step> history_;
  ::etcd::EtcdMembers members_;  // after the first `changes_` entries, which are all member changes
  std::size_t changes_ = 0;
  std::size_t committed_ = 0;
  std::int64_t compacted_ = 1;
  std::size_t diverged_at_ = 0;        // the position of the affected put
  std::set<std::uint32_t> witnesses_;  // these voters, among them the diverged one, have applied at least `witnessed_` entries
  std::size_t witnessed_ = 0;
  StoppedEtcd out_;
};

}  // namespace

std::uint64_t size_of(const Plan& plan, const char* name) { return plan.sizes.contains(name) ? plan.sizes.at(name) : 0; }

StoppedEtcd draw_stopped_etcd(const Plan& plan) { return EtcdDraft(plan).draw(); }

std::string key_text(const std::string& key, const std::string& value, std::int64_t mod_revision) {
  return " " + key + "=" + value + "@" + std::to_string(mod_revision);
}

std::string state_text(std::int64_t revision, const std::string& keys) { return "revision " + std::to_string(revision) + ":" + keys; }

}  // namespace sim::etcd

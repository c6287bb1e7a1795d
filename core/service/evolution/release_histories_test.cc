// Property: restoring any release's backup with any later build gives the rows of the upgrades in turn, or is refused with the release to
// run first.
//
// Method: each release of a generated service makes one change to a table of numbers, in a way that a plain map can follow. A cluster goes
// through the releases with writes in between, and saves backups, also while a migration runs.
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/service/testing/features_cluster.h"
#include "core/service/testing/test_backups.h"
#include "property_tests/property.h"

namespace service::testing {
namespace {

using Numbers = std::map<std::uint64_t, std::uint64_t>;
using NumberRows = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

// A release has one or two versions. A table that a copy or a task has filled is used from the next version on.
enum class Change : std::uint8_t { copy_and_drop, copy_until, task_and_drop, task, rewrite, hook, clean_up };
constexpr int kChangeCount = 7;
using History = std::vector<Change>;

bool moves_rows(Change change) { return change <= Change::task; }

std::uint32_t version_after(const History& history, std::size_t release) {
  std::uint32_t version = 1;
  for (std::size_t i = 0; i < release; ++i) version += moves_rows(history[i]) ? 2U : 1U;
  return version;
}

// A release that cleans up has deleted all that the releases before its predecessor needed.
std::size_t oldest_release(const History& history, std::size_t release) {
  while (release > 0 && history[release - 1] != Change::clean_up) --release;
  return release > 0 ? release - 1 : 0;
}

// None of these functions commutes with another, or with itself.
NumberRows moved(std::uint64_t key, std::uint64_t value) {
  if (value % 7 == 0) return {};
  return value % 5 == 0 ? NumberRows{{2 * key, value + 1}, {2 * key + 1, key}} : NumberRows{{2 * key, value + key}};
}
std::uint64_t rewritten(std::uint64_t key, std::uint64_t value) { return 3 * value + key % 4; }
constexpr std::uint64_t kSumKey = 1000;

Numbers after_change(Change change, const Numbers& rows) {
  Numbers next;
  std::uint64_t sum = 0;
  for (const auto& [key, value] : rows) {
    sum += value;
    if (!moves_rows(change)) next[key] = change == Change::rewrite ? rewritten(key, value) : value;
    else
      for (const auto& one : moved(key, value)) next.insert(one);
  }
  if (change == Change::hook) next[kSumKey] = sum;
  return next;
}

class GeneratedService : public lockstep::Service {
 public:
  GeneratedService(const History& history, std::size_t release) : Service("features.Rows", version_after(history, release)) {
    reads_may_throw();
    method("Put", &GeneratedService::put);
    method("Get", &GeneratedService::get);
    const std::size_t oldest = oldest_release(history, release);
    oldest_version(version_after(history, oldest));

    std::size_t table = 0;
    for (std::size_t i = 0; i < release; ++i) {
      const std::uint32_t version = version_after(history, i) + 1;
      // A rewrite ends only with the version after its own.
      const bool is_deleted = i < oldest && (history[i] != Change::rewrite || i + 1 < oldest);
      if (!is_deleted) declare(history[i], version, table);
      else if (history[i] == Change::task || history[i] == Change::copy_until) table_at(table);
      if (is_deleted && history[i] == Change::task) add_tasks(version, table);
      if (moves_rows(history[i])) first_versions_[version + 1] = ++table;
    }
    table_at(table);
  }

 private:
  using NumberTable = lockstep::Table<std::uint64_t, std::uint64_t>;

  NumberTable& table_at(std::size_t number) { return tables_.try_emplace(number, this, "t" + std::to_string(number)).first->second; }
  std::size_t current(const lockstep::Read& at) const { return std::prev(first_versions_.upper_bound(at.version))->second; }

  // The task's key is the next row.
  void add_tasks(std::uint32_t version, std::size_t table) {
    const auto step = [version, table](GeneratedService& own, lockstep::Write& /*at*/, const std::uint64_t& first) {
      const auto next = own.tables_.at(table).from(first).first();
      if (!next) return lockstep::Step::done;
      for (const auto& [key, value] : moved(next->first, next->second)) own.tables_.at(table + 1).put(key, value);
      own.tasks_.at(version).start(next->first + 1);
      return lockstep::Step::done;
    };
    tasks_.try_emplace(version, this, "tasks" + std::to_string(version), step);
  }

  void declare(Change change, std::uint32_t version, std::size_t table) {
    const std::string name = "m" + std::to_string(version);
    NumberTable& source = table_at(table);
    if (moves_rows(change)) table_at(table + 1);
    switch (change) {
      case Change::copy_and_drop: migrate_by_copy(name, lockstep::since(version), source, table_at(table + 1), moved); break;
      case Change::copy_until:
        migrate_by_copy(name, lockstep::since(version), source, table_at(table + 1), moved).until(version + 1);
        break;
      case Change::task_and_drop: drop("tasks" + std::to_string(version), lockstep::since(version + 1)); [[fallthrough]];
      case Change::task:
        add_tasks(version, table);
        on_version(version, name, &GeneratedService::start_task);
        break;
      case Change::rewrite: migrate_in_place(name, lockstep::since(version), source, rewritten); break;
      case Change::hook: on_version(version, name, &GeneratedService::store_sum); break;
      case Change::clean_up: break;
    }
    if (change == Change::copy_and_drop || change == Change::task_and_drop) drop("t" + std::to_string(table), lockstep::since(version + 1));
  }

  void start_task(lockstep::Write& at) { tasks_.at(at.version).start(0); }
  void store_sum(lockstep::Write& at) {
    std::uint64_t sum = 0;
    for (const auto& [key, value] : tables_.at(current(at))) sum += value;
    tables_.at(current(at)).put(kSumKey, sum);
  }

  // Puts `count` rows.
  Row put(lockstep::Write& at, const Row& request) {
    for (std::uint64_t i = 0; i < request.count(); ++i) tables_.at(current(at)).put(3 * i, request.position() + i);
    return {};
  }
  Row get(const lockstep::Read& at, const Row& /*request*/) const {
    std::string text;
    for (const auto& [key, value] : tables_.at(current(at))) text += std::to_string(key) + "=" + std::to_string(value) + " ";
    return row({}, text);
  }

  std::map<std::size_t, NumberTable> tables_;
  std::map<std::uint32_t, lockstep::Tasks<std::uint64_t>> tasks_;   // by version
  std::map<std::uint32_t, std::size_t> first_versions_ = {{0, 0}};  // the table that handlers use from each on
};

struct HistoryCluster : FeaturesCluster {
  explicit HistoryCluster(History its_history) : FeaturesCluster(1), history(std::move(its_history)) {
    members[0]->options.config.heartbeat_interval = 10ms;
    members[0]->options.config.election_timeout = 50ms;
  }

  // Returns the refusal, or an empty string.
  std::string start_release(std::size_t release) {
    TestMember& member = *members[0];
    member.crash();
    member.make_service = [this, release] { return std::make_unique<GeneratedService>(history, release); };
    member.start();
    wait_until([&member] { return member.is_ready || member.failure; });
    return member.failure ? member.failure->detail : "";
  }
  void wait_for_version(std::size_t release) {
    for (int i = 0; i < 500 && metric(0, "lockstep_service_version") < version_after(history, release); ++i) sim.run_for(20ms);
    RC_ASSERT(metric(0, "lockstep_service_version") == version_after(history, release));
  }

  const History history;
};

struct HistoryBackup {
  std::string bytes;
  std::size_t release = 0;  // that has saved it
  double version = 0;       // at least
  Numbers rows;             // once that release has finished its upgrade
};

// Returns whether the build has refused the backup at first.
bool check_restore(const History& history, const HistoryBackup& backup, std::size_t release) {
  HistoryCluster cluster(history);
  restore_member(cluster[0], backup.bytes);
  const std::string refusal = cluster.start_release(release);
  if (!refusal.empty()) {
    const std::size_t oldest = oldest_release(history, release);
    RC_ASSERT(backup.version < version_after(history, oldest));
    RC_ASSERT(refusal.find("first run the release of version " + std::to_string(version_after(history, oldest))) != std::string::npos);

    // The operator follows the advice, which may lead to an even earlier release.
    std::vector<std::size_t> needed = {release, oldest};
    while (!needed.empty()) {
      if (!cluster.start_release(needed.back()).empty()) {
        RC_ASSERT(oldest_release(history, needed.back()) < needed.back());
        needed.push_back(oldest_release(history, needed.back()));
        continue;
      }
      release_work(cluster);
      cluster.wait_for_version(needed.back());
      cluster.sim.run_for(1s);
      needed.pop_back();
    }
  }
  release_work(cluster);
  cluster.wait_for_version(release);

  Numbers rows = backup.rows;
  for (std::size_t i = backup.release; i < release; ++i) rows = after_change(history[i], rows);
  std::string expected;
  for (const auto& [key, value] : rows) expected += std::to_string(key) + "=" + std::to_string(value) + " ";
  RC_ASSERT(cluster.get(0, "") == expected);
  return !refusal.empty();
}

void check_history() {
  History history;
  for (int left = *rc::gen::resize(100, rc::gen::inRange(2, 6)); left > 0; --left)
    history.push_back(static_cast<Change>(*rc::gen::resize(100, rc::gen::inRange(0, kChangeCount))));

  HistoryCluster cluster(history);
  std::vector<HistoryBackup> backups;
  Numbers rows;
  for (std::size_t release = 0; release < history.size(); ++release) {
    RC_ASSERT(cluster.start_release(release) == "");
    if (release > 0) rows = after_change(history[release - 1], rows);
    const bool saves_early = release > 0 && *rc::gen::arbitrary<bool>();
    const auto save = [&] {
      const double version = cluster.metric(0, "lockstep_service_version");
      backups.push_back({save_backup(cluster, 0), release, version, rows});
    };
    if (saves_early) save();
    cluster.wait_for_version(release);

    Row request = counted("", *rc::gen::resize(100, rc::gen::inRange(0U, 25U)));
    request.set_position(*rc::gen::resize(100, rc::gen::inRange(0U, 100U)));
    cluster.put(0, request);
    for (std::uint64_t i = 0; i < request.count(); ++i) rows[3 * i] = request.position() + i;
    if (!saves_early) save();
  }

  bool has_refusal = false;
  for (const HistoryBackup& backup : backups) {
    for (std::size_t release = backup.release; release <= history.size(); ++release)
      has_refusal = check_restore(history, backup, release) || has_refusal;
  }
  RC_CLASSIFY(has_refusal);
}

TEST_CASE("restoring any release's backup with any later build gives the rows of the upgrades in turn" * doctest::test_suite("slow")) {
  property_tests::property("restores", check_history);
}

}  // namespace
}  // namespace service::testing

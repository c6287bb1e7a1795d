#include "sim/node/archive/archive_oracle.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/node/tracing/request_steps.h"
#include "io/sim/simulation.h"

namespace sim::inline lockstep_internal {

namespace {

// A world of its own, without faults.
class SimulatedReplayHost final : public archive::ReplayHost {
 public:
  SimulatedReplayHost(std::uint64_t seed, const ArchiveCopy& copy, const MakeApplication& make) : simulation_(seed), make_(make) {
    for (const auto& [name, bytes] : copy.files) {
      const base::Result<std::unique_ptr<io::PageFile>> file = archive().open_page_file(name, io::Open::create);
      ASSERT(file.has_value());
      ASSERT(bytes.empty() || (*file)->write(0, base::as_bytes(bytes)).has_value());
    }
  }

  io::Disk& archive() override { return archive_.world().disk; }
  const io::World& world() override { return scratch_.world(); }
  std::unique_ptr<node::Application> make_application() override { return make_(world()); }
  // Only a turn that has an event renews the budget.
  void run_turn(bool /*waits*/) override {
    has_turned_ = false;
    world().clock.arm(timer_, world().clock.now() + std::chrono::milliseconds(1));
    while (!has_turned_) simulation_.step();
  }

 private:
  struct Timer final : io::Timer {
    explicit Timer(bool& its_flag) : has_fired(its_flag) {}
    void on_timer() override { has_fired = true; }
    bool& has_fired;
  };

  io::sim::Simulation simulation_;
  io::sim::Node& archive_ = simulation_.add_node("archive");
  io::sim::Node& scratch_ = simulation_.add_node("scratch");
  const MakeApplication& make_;
  bool has_turned_ = false;
  Timer timer_{has_turned_};
};

}  // namespace

void ArchiveOracle::on_applied(base::LogIndex index, const base::Hash128& state) {
  if (index.value() == states_.size() + 1) states_.push_back(state);
}

std::uint64_t ArchiveOracle::draw_below(std::uint64_t limit) { return base::mix64(seed_, ++draw_count_) % limit; }

void ArchiveOracle::check(const ArchiveCopy& copy) {
  SimulatedReplayHost host(seed_, copy, make_);
  const std::vector<archive::History> histories = archive::read_catalog(host.archive()).value_or(std::vector<archive::History>());
  std::string wrong = check_sealed(copy);
  if (wrong.empty()) wrong = check_files(copy, histories);
  for (const archive::History& history : histories) {
    if (wrong.empty()) wrong = check_points(host, history);
  }
  if (wrong.empty()) wrong = check_times(host, histories);
  if (!wrong.empty()) findings_.safety(kName, wrong);
}

std::string ArchiveOracle::check_sealed(const ArchiveCopy& copy) {
  for (const auto& [name, bytes] : copy.files) {
    const std::uint64_t hash = base::hash64(bytes);
    if (!name.ends_with(".part") && sealed_hashes_.try_emplace(name, hash).first->second != hash)
      return "a sealed file has changed (" + name + ")";
  }
  return {};
}

std::string ArchiveOracle::check_files(const ArchiveCopy& copy, const std::vector<archive::History>& histories) {
  const archive::Position& reported = copy.reported;
  bool has_reported = !reported.has_usable_base();
  bool has_needed = !copy.oldest_needed;
  for (const archive::History& history : histories) {
    const std::vector<archive::Range> ranges = ranges_of(history);
    const std::vector<std::string> faults = faults_of(history);
    // A crash may come before a history's first base, or in the middle of its expiry.
    if (faults.size() > (ranges.empty() ? 1 : 0)) return "the archive has a fault (" + faults.front() + ")";
    if (&history != &histories.front() && archive::is_same_source(history.source, (&history - 1)->source)) {
      return "the archiver has begun a new history for the same lineage";
    }
    for (const archive::Range& range : ranges) {
      if (range.extent.end == archive::Extent::End::gap) ++counts_["archive_gaps"];
      const bool reaches_reported =
          range.base->name.index <= std::max(reported.last, base::LogIndex(reported.base.index())) && range.extent.last >= reported.last;
      has_reported = has_reported || (history.number == reported.history && reaches_reported);
    }
    for (const archive::File& base : history.bases) {
      has_needed =
          has_needed || (history.number == copy.oldest_needed->history() && base.name.index.value() == copy.oldest_needed->index());
    }
  }
  if (!has_reported)
    return "the archiver has reported an entry as restorable, but the archive cannot restore it (" + to_text(reported.last) + ")";
  if (!has_needed) return "a base has expired too early (" + std::to_string(copy.oldest_needed->index()) + ")";
  return {};
}

std::string ArchiveOracle::check_points(archive::ReplayHost& host, const archive::History& history) {
  std::string wrong;
  const auto check_point = [&](archive::Replay& replay) {
    ++counts_["archive_points"];
    const std::uint64_t index = replay.index().value();
    if (!wrong.empty() || (index <= states_.size() && states_[index - 1] == replay.machine().state_hash())) return;
    wrong = "the archive restores a state that the cluster never had (at index " + std::to_string(index) + ")";
  };
  for (const archive::Range& range : ranges_of(history)) {
    const base::Result<base::LogIndex> last = verify_range(host, history, range, check_point);
    if (!wrong.empty()) return wrong;
    if (!last) return "the archive cannot be replayed (" + last.error().detail + ")";
    if (*last != range.extent.last) return "the replay ends before the last point that the archive lists (" + to_text(*last) + ")";

    // A restore may begin at another base.
    const base::LogIndex index = range.base->name.index.plus(draw_below(last->since(range.base->name.index) + 1));
    archive::Warnings warnings;
    const base::Result<std::unique_ptr<archive::Replay>> replay = replay_to_index(host, history, index, warnings);
    if (!replay) return "a point that the archive lists cannot be restored (" + replay.error().detail + ")";
    if ((*replay)->index() != index) return "a restore has reached another point than it was asked for (" + to_text(index) + ")";
    check_point(**replay);
  }
  return wrong;
}

std::string ArchiveOracle::check_times(archive::ReplayHost& host, const std::vector<archive::History>& histories) {
  constexpr int kTimes = 20;
  constexpr std::uint64_t kSpreadNanoseconds = 2'000'000'000;
  for (int i = 0; i < kTimes && !histories.empty(); ++i) {
    base::WallTime time = committed_at_[draw_below(committed_at_.size())];
    time.nanoseconds += static_cast<std::int64_t>(draw_below(kSpreadNanoseconds) - kSpreadNanoseconds / 2);
    const base::Result<archive::PointInTime> point = find_time(host.archive(), histories, time);
    ++counts_[point ? "archive_times_found" : "archive_times_refused"];
    if (!point) continue;
    const std::uint64_t index = point->index.value();
    const std::string which = " (" + node::wall_time_text(time) + ", index " + std::to_string(index) + ")";
    if (committed_at_[index - 1] > time) return "a restore to a time has an entry that was committed later" + which;
    const base::WallTime promised = std::max(point->complete_until, {time.nanoseconds - archive::kTimeTolerance.count()});
    if (index < committed_at_.size() && committed_at_[index] < promised) return "a restore to a time lacks an earlier entry" + which;
  }
  return {};
}

}  // namespace sim

#include "sim/node/archive/archive_oracle.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/number.h"
#include "core/node/tracing/request_steps.h"
#include "io/sim/simulation.h"
#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

namespace {

// A world of its own, without faults.
class SimulatedReplayHost final : public archive::ReplayHost {
 public:
  SimulatedReplayHost(std::uint64_t seed, const std::map<std::string, std::string>& files, const MakeApplication& make)
      : simulation_(seed), make_(make), piece_bytes_(std::size_t{64} << (seed % 15)) {
    for (const auto& [name, bytes] : files) {
      const base::Result<std::unique_ptr<io::PageFile>> file = archive().open_page_file(name, io::Open::create);
      ASSERT(file.has_value());
      ASSERT(bytes.empty() || (*file)->write(0, base::as_bytes(bytes)).has_value());
    }
  }

  io::Disk& archive() override { return archive_.world().disk; }
  const io::World& world() override { return scratch_.world(); }
  std::unique_ptr<node::Application> make_application() override { return make_(world()); }
  std::size_t piece_bytes() override { return piece_bytes_; }
  // Only a turn that has an event renews the budget.
  void run_turn(bool /*waits*/) override {
    has_turned_ = false;
    world().clock.arm(timer_, world().clock.now() + std::chrono::milliseconds(1));
    while (!has_turned_) simulation_.step();
  }

 private:
  io::sim::Simulation simulation_;
  io::sim::Node& archive_ = simulation_.add_node("archive");
  io::sim::Node& scratch_ = simulation_.add_node("scratch");
  const MakeApplication& make_;
  const std::size_t piece_bytes_;  // from 64 bytes to the tool's 1 MiB
  bool has_turned_ = false;
  io::Timer timer_{[this] { has_turned_ = true; }};
};

// Its base may have expired, or may not be finished.
bool is_restorable(const archive::Point& point) {
  const std::vector<archive::Range> ranges = ranges_of(*point.history);
  return std::ranges::any_of(ranges, [&point](const archive::Range& range) {
    return range.base->name.index <= *point.index && *point.index <= range.extent.last;
  });
}

// A batch without entries is due once a second, before one with entries, at the start of a file, and after a crash or a jump of the clock.
std::string check_idle_growth(io::Disk& disk, const archive::History& history, const archive::Range& range) {
  constexpr std::int64_t kDisturbances = 40;
  archive::LogReader reader(disk, history, range.base->name.index);
  std::optional<std::int64_t> began;
  std::int64_t surplus = 0;
  while (reader.next().value_or(false)) {
    const auto second = static_cast<std::int64_t>(reader.batch().running_time() / 1'000'000'000);
    began = began.value_or(second);
    surplus += reader.batch().entries().empty() ? 1 : -1;
    if (surplus > 2 * (second - *began) + std::ssize(history.logs) + kDisturbances) return "the archive grows while the cluster is idle";
  }
  return {};
}

}  // namespace

base::Result<ArchivedState> state_at_end(const std::map<std::string, std::string>& files, std::optional<std::uint64_t> history,
                                         const MakeApplication& make) {
  SimulatedReplayHost host(1, files, make);
  const base::Result<std::vector<archive::History>> histories = archive::read_catalog(host.archive());
  if (!histories) return base::fail(histories.error());
  const base::Result<archive::Point> point = find_point(host.archive(), *histories, {.history = history});
  if (!point) return base::fail(point.error());
  archive::Warnings warnings;
  const base::Result<std::unique_ptr<archive::Replay>> replay = replay_to(host, *point, warnings);
  if (!replay) return base::fail(replay.error());
  ArchivedState state{(*replay)->index(), (*replay)->machine().state_hash()};
  if (const base::Result<bool> is_verified = verify_point(**replay); !is_verified) return base::fail(is_verified.error());
  state.is_in_doubt = (*replay)->doubt().has_value();
  return state;
}

std::vector<ArchivedState> confirmed_bases(const std::map<std::string, std::string>& files, const MakeApplication& make) {
  SimulatedReplayHost host(1, files, make);
  std::vector<ArchivedState> confirmed;
  const std::vector<archive::History> histories = archive::read_catalog(host.archive()).value_or(std::vector<archive::History>());
  for (const archive::History& history : histories) {
    for (const archive::File& base : history.bases) {
      const base::Result<std::unique_ptr<archive::Replay>> replay = archive::Replay::open(host, history, base);
      if (!replay) continue;
      const ArchivedState state{(*replay)->index(), (*replay)->machine().state_hash()};
      if (verify_point(**replay).value_or(false)) confirmed.push_back(state);
    }
  }
  return confirmed;
}

void ArchiveOracle::on_applied(base::LogIndex index, const base::Hash128& state) {
  if (index.value() == states_.size() + 1) states_.push_back(state);
}

std::uint64_t ArchiveOracle::draw_below(std::uint64_t limit) { return base::mix64(seed_, ++draw_count_) % limit; }

void ArchiveOracle::check(const ArchiveCopy& copy) {
  SimulatedReplayHost host(seed_, copy.files, make_);
  const std::vector<archive::History> histories = archive::read_catalog(host.archive()).value_or(std::vector<archive::History>());
  std::string wrong = check_sealed(copy);
  if (wrong.empty()) wrong = check_files(copy, histories);
  for (const archive::History& history : histories) {
    if (wrong.empty()) wrong = check_points(host, histories, history);
  }
  if (wrong.empty()) wrong = check_times(host, histories);
  if (!wrong.empty()) findings_.safety(kName, wrong);
}

void ArchiveOracle::upload(const std::map<std::string, std::string>& files, std::map<std::string, std::string>& bucket) {
  ++counts_["archive_uploads"];
  const auto history_of = [](const std::string& name) {
    return base::leading_number<std::uint64_t>(name.substr(name.find('-') + 1)).value();
  };
  std::set<std::uint64_t> earlier;
  for (const auto& file : bucket) earlier.insert(history_of(file.first));

  for (const auto& [name, bytes] : files) {
    if (name.ends_with(".part")) continue;
    bucket.emplace(name, bytes);
    if (earlier.contains(history_of(name))) findings_.safety(kName, "the histories of two directories mix in a bucket (" + name + ")");
  }
}

void ArchiveOracle::check_bucket(const std::map<std::string, std::string>& bucket) {
  SimulatedReplayHost host(seed_, bucket, make_);
  const base::Result<std::vector<archive::History>> histories = archive::read_catalog(host.archive());
  if (!histories) return;
  std::string wrong = check_times(host, *histories);
  if (wrong.empty()) wrong = check_latest(host, *histories);
  if (wrong.empty()) wrong = check_other_cluster(host, histories->back());
  if (!wrong.empty()) findings_.safety(kName, "in the bucket, " + wrong);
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
      if (range.extent.end == archive::Extent::End::gap && findings_.exempt(Exemption::archive_gap)) ++counts_["archive_gaps"];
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

std::string ArchiveOracle::check_state(archive::Replay& replay) {
  ++counts_["archive_points"];
  const std::uint64_t index = replay.index().value();
  if (index <= states_.size() && states_[index - 1] == replay.machine().state_hash()) return {};
  return "the archive restores a state that the cluster never had (at index " + std::to_string(index) + ")";
}

std::string ArchiveOracle::check_points(archive::ReplayHost& host, const std::vector<archive::History>& histories,
                                        const archive::History& history) {
  std::string wrong;
  for (const archive::Range& range : ranges_of(history)) {
    std::vector<std::int64_t> revisions;  // the revision of each point
    const base::Result<base::LogIndex> last = verify_range(host, history, range, [&](archive::Replay& replay) {
      if (wrong.empty()) wrong = check_state(replay);
      revisions.push_back(replay.machine().revision());
    });
    if (wrong.empty() && last) wrong = check_idle_growth(host.archive(), history, range);
    if (!wrong.empty()) return wrong;
    if (!last) return "the archive cannot be replayed (" + last.error().detail + ")";
    if (*last != range.extent.last) return "the replay ends before the last point that the archive lists (" + to_text(*last) + ")";

    // A restore may begin at another base.
    const std::uint64_t point = draw_below(revisions.size());
    wrong = check_restore(host, histories, {.index = range.base->name.index.plus(point), .history = history.number});
    if (wrong.empty() && revisions[point] > 0)
      wrong = check_restore(host, histories, {.revision = revisions[point], .history = history.number});
  }
  return wrong;
}

// Restores to the target as `archive restore` does, and checks the result.
std::string ArchiveOracle::check_restore(archive::ReplayHost& host, const std::vector<archive::History>& histories,
                                         const archive::Target& target) {
  ++counts_[std::string("archive_restores_to_") + (target.index ? "index" : target.revision ? "revision" : target.time ? "time" : "end")];
  archive::Warnings warnings;
  const base::Result<archive::Point> point = find_point(host.archive(), histories, target);
  const base::Result<std::unique_ptr<archive::Replay>> reached = point ? replay_to(host, *point, warnings) : base::fail(point.error());
  if (!reached) return "a point that the archive lists cannot be restored (" + reached.error().detail + ")";

  archive::Replay& replay = **reached;
  const std::int64_t revision = replay.machine().revision();
  if (replay.index() != target.index.value_or(replay.index()) || revision != target.revision.value_or(revision)) {
    return "a restore has reached another point than it was asked for (" + to_text(replay.index()) + ")";
  }
  if (std::string wrong = check_state(replay); !wrong.empty()) return wrong;
  const base::Result<bool> is_verified = verify_point(replay);
  return is_verified ? "" : "a member's hash contradicts a restore (" + is_verified.error().detail + ")";
}

// All histories of a run have the same log. A wrong date may put two archives in doubt, but never one.
std::string ArchiveOracle::check_latest(archive::ReplayHost& host, const std::vector<archive::History>& histories) {
  const base::Result<archive::Point> point = find_point(host.archive(), histories, {});
  if (!point) {
    ++counts_["archive_ends_refused"];
    const bool is_one_archive = archive::archive_of(histories.front().number) == archive::archive_of(histories.back().number);
    const archive::History& newest = histories.back();
    const auto is_continued = [&newest](const archive::History& other) {
      return archive::is_same_source(other.source, newest.source) && find_end(other) <= find_end(newest);
    };
    if (!newest.bases.empty() && !newest.source.went_back() && std::ranges::all_of(histories, is_continued))
      return "the end is in doubt, although the newest history continues all others (" + point.error().detail + ")";
    if (!is_one_archive) findings_.exempt(Exemption::archive_end_in_doubt);
    return is_one_archive ? "the end of the only archive is in doubt (" + point.error().detail + ")" : "";
  }
  for (const archive::History& history : histories) {
    if (find_end(history) > *point->index) return "a restore to the end lacks archived entries (" + to_text(find_end(history)) + ")";
  }
  return is_restorable(*point) ? check_restore(host, histories, {}) : "";
}

// Another cluster uploads a later file. Its archive has another ID or, as in 0.4.0, the same.
std::string ArchiveOracle::check_other_cluster(archive::ReplayHost& host, const archive::History& newest) {
  archive::Header header;
  *header.mutable_source() = newest.source;
  header.mutable_source()->set_cluster(newest.source.cluster() + 1);
  header.mutable_source()->set_began_empty(false);
  header.set_history(newest.number + static_cast<std::uint32_t>(draw_below(2)) * archive::kHistoriesPerArchive);
  header.set_index(find_end(newest).next().value());
  header.set_created_at(newest.end_time().nanoseconds + 1);
  const std::string name = to_text(archive::FileName{archive::FileName::Kind::base, header.history(), base::LogIndex(header.index()), {}});
  ASSERT(archive::FileWriter::create(host.archive(), "upload", header)->seal({}, name).has_value());

  const std::vector<archive::History> histories = *archive::read_catalog(host.archive());
  const bool is_guessed = !newest.bases.empty() && find_point(host.archive(), histories, {}).has_value();
  return is_guessed ? "a restore to the end has chosen between two clusters" : "";
}

std::string ArchiveOracle::check_times(archive::ReplayHost& host, const std::vector<archive::History>& histories) {
  constexpr int kTimes = 20;
  constexpr std::uint64_t kSpreadNanoseconds = 2'000'000'000;
  bool has_restored = false;
  for (int i = 0; i < kTimes && !histories.empty(); ++i) {
    base::WallTime time = committed_at_[draw_below(committed_at_.size())];
    time.nanoseconds += static_cast<std::int64_t>(draw_below(kSpreadNanoseconds) - kSpreadNanoseconds / 2);
    const base::Result<archive::Point> point = find_point(host.archive(), histories, {.time = time});
    ++counts_[point ? "archive_times_found" : "archive_times_refused"];
    if (!point && findings_.exempt(Exemption::archive_time_refused)) continue;
    const std::uint64_t index = point->index->value();
    const std::string which = " (" + node::wall_time_text(time) + ", index " + std::to_string(index) + ")";
    if (committed_at_[index - 1] > time) return "a restore to a time has an entry that was committed later" + which;
    const base::WallTime promised = std::max(point->complete_until, {time.nanoseconds - archive::kTimeTolerance.count()});
    if (index < committed_at_.size() && committed_at_[index] < promised) return "a restore to a time lacks an earlier entry" + which;
    if (!is_restorable(*point) || std::exchange(has_restored, true)) continue;
    if (std::string wrong = check_restore(host, histories, {.time = time}); !wrong.empty()) return wrong;
  }
  return {};
}

}  // namespace sim

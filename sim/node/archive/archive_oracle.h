// sim/node/archive/archive_oracle.h: replays what an archiver has left on its disk, and compares it with what the cluster did.
//
//   - Each restorable point is a state that the members had at that index.
//   - No file is missing or damaged, and none changes after it is sealed.
//   - What the archiver has reported as durable is restorable after any crash, unless it has expired.
//   - The archive of an idle cluster grows by about one record a second.
//   - Nothing expires that a point within the retention needs.
//   - A restore to a time has the entries that it claims to have, and no later one, whatever the archiver's clock has done.
//   - A restore to an index, a revision or the end reaches that point, also from a bucket with the files of several directories.
//   - Those files have different names. Beside the newer files of another cluster, no restore guesses which cluster is meant.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/archive/points.h"
#include "core/archive/target.h"
#include "core/archive/writer.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

using MakeApplication = std::function<std::unique_ptr<node::Application>(const io::World&)>;

struct ArchivedState {
  base::LogIndex index;
  base::Hash128 hash;
  bool is_in_doubt = false;  // Replay::doubt(); the command then writes no backup
};
// Restores the end of a history from these files, as `archive restore --latest` does.
base::Result<ArchivedState> state_at_end(const std::map<std::string, std::string>& files, std::optional<std::uint64_t> history,
                                         const MakeApplication& make);

// Restores the state of each base in turn, and returns those that `archive restore` would call confirmed.
std::vector<ArchivedState> confirmed_bases(const std::map<std::string, std::string>& files, const MakeApplication& make);

// An archive at one moment.
struct ArchiveCopy {
  std::map<std::string, std::string> files;  // by name
  archive::Position reported;                // the last position of any process so far
  // The oldest base that the retention does not allow to expire yet.
  std::optional<archive::Header> oldest_needed;
};

class ArchiveOracle {
 public:
  static constexpr std::string_view kName = "archive";
  static constexpr std::string_view kPromise =
      "each point that an archive can restore is a state that the cluster had, and the archiver loses nothing that it has reported";

  ArchiveOracle(std::uint64_t seed, MakeApplication make, Findings& findings) : seed_(seed), make_(std::move(make)), findings_(findings) {}

  // Both are called in the order of the log. The time is by the archiver's clock, without its jumps.
  void on_committed(base::WallTime time) { committed_at_.push_back(time); }
  void on_applied(base::LogIndex index, const base::Hash128& state);
  base::LogIndex committed() const { return base::LogIndex(committed_at_.size()); }

  // Copies must come in the order of their times.
  void check(const ArchiveCopy& copy);
  // Adds the sealed files of a directory to a bucket, which has only those of other directories.
  void upload(const std::map<std::string, std::string>& files, std::map<std::string, std::string>& bucket);
  void check_bucket(const std::map<std::string, std::string>& bucket);
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  // These return what is wrong, or an empty string.
  std::string check_sealed(const ArchiveCopy& copy);
  std::string check_files(const ArchiveCopy& copy, const std::vector<archive::History>& histories);
  std::string check_points(archive::ReplayHost& host, const std::vector<archive::History>& histories, const archive::History& history);
  std::string check_state(archive::Replay& replay);
  std::string check_restore(archive::ReplayHost& host, const std::vector<archive::History>& histories, const archive::Target& target);
  std::string check_latest(archive::ReplayHost& host, const std::vector<archive::History>& histories);
  std::string check_other_cluster(archive::ReplayHost& host, const archive::History& newest);
  std::string check_times(archive::ReplayHost& host, const std::vector<archive::History>& histories);
  std::uint64_t draw_below(std::uint64_t limit);

  const std::uint64_t seed_;
  const MakeApplication make_;
  Findings& findings_;
  std::vector<base::WallTime> committed_at_;  // the commit times of log index 1 and up
  std::vector<base::Hash128> states_;         // likewise
  std::map<std::string, std::uint64_t> sealed_hashes_;
  std::uint64_t draw_count_ = 0;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace sim

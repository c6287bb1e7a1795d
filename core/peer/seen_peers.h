// core/peer/seen_peers.h: the durable record of which other members this member has seen running.
//
// A member connects to its peers only after it has created its WAL. So a member that is recorded here and has no WAL has lost it
// (bootstrap_check.h). The record is a directory with an empty file for each member, named by its ID (docs/formats/peer.md).
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/replica/record_jobs.h"
#include "io/completion.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace peer::inline lockstep_internal {

class SeenPeers {
 public:
  static constexpr std::string_view kDirectory = "seen-peers";
  static std::string path_of(base::MemberId member);

  // Requires when destroyed: close() has returned true or has completed, or the member crashed.
  explicit SeenPeers(const io::World& world) : jobs_(world, {"seen-peers", "failed to record a peer in the data directory; retrying"}) {}

  void report_to(replica::DiskWatch& watch) { jobs_.report_to(watch); }

  // Reads the record. If there is no WAL it deletes the record instead, which is then left over from another cluster. Call it once.
  void open(const wal::Options& wal, io::Completion& done);
  // Whether open() found a WAL.
  bool has_wal() const { return has_wal_; }

  bool contains(base::MemberId member) const { return names_.contains(base::to_text(member)); }
  // Requires: open() has succeeded, and close() was not called.
  void add(base::MemberId member);

  // Writes nothing more. Returns false if a job is still running; `done` then completes when it has finished.
  bool close(io::Completion& done);

 private:
  bool is_open_ = false;
  bool has_wal_ = false;
  std::set<std::string> names_;
  // A file that was read may not be durable if its writer was killed. So each process writes the members that it connects with again.
  std::set<base::MemberId> met_;
  replica::RecordJobs jobs_;
};

}  // namespace peer

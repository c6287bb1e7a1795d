// core/peer/seen_peers.h: the durable record of which other members this member has seen running.
//
// A member connects to its peers only after it has created its WAL. So a member that is recorded here and has no WAL has lost it
// (bootstrap_check.h). The record is a directory with an empty file for each member, named by its ID (docs/formats/peer.md).
//
// Raft never waits for the record, because a member with a full disk must still take part. A failed write is retried.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "io/completion.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace peer::inline lockstep_internal {

class SeenPeers final : private io::Job, private io::Timer {
 public:
  static constexpr std::string_view kDirectory = "seen-peers";
  static std::string path_of(base::MemberId member);

  explicit SeenPeers(const io::World& world) : world_(world) {}
  // Requires: close() has returned true or has completed, or the member crashed.
  ~SeenPeers();
  SeenPeers(const SeenPeers&) = delete;
  SeenPeers& operator=(const SeenPeers&) = delete;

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
  void run() override;
  void finished() override;
  void on_timer() override;
  base::Status read();
  base::Status write();
  void submit();

  const io::World& world_;
  std::unique_ptr<io::WorkQueue> queue_;
  io::Completion* done_ = nullptr;  // of open() or close()
  bool is_open_ = false;
  bool is_busy_ = false;
  bool has_failed_ = false;  // the last write
  bool has_wal_ = false;
  std::set<std::string> names_;
  // A file that was read may not be durable if its writer was killed. So each process writes the members that it connects with again.
  std::set<base::MemberId> met_;
  std::set<base::MemberId> unwritten_;

  // The job owns these while it runs.
  struct Work {
    wal::Options wal;
    bool has_wal = false;
    std::set<std::string> names;
    std::set<base::MemberId> to_write;
    base::Status status;
  } work_;
};

}  // namespace peer

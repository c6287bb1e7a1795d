// core/etcd/standby/snapshot_copy.h: downloads a snapshot of the source, and proposes what the standby lacks of it.
//
//   download -> rows up to a gap in the history -> tombstones for that gap -> the other rows -> users -> publish and compact
//
// The rows are staged, so readers see the old revision until the last step. If the session ends before it, the next one continues with a
// newer snapshot.
#pragma once

#include <memory>
#include <string>

#include "core/etcd/standby/session.h"
#include "core/etcd/standby/shared_history.h"

namespace etcd::inline lockstep_internal {

class SnapshotFile;

class SnapshotCopy {
 public:
  // Only a snapshot has password hashes, so a change of users needs one too.
  enum class Scope : std::uint8_t { users, everything };

  SnapshotCopy(Session& session, Connection& source, Scope scope, OnOtherHistory on_other_history, Connection::OnStatus on_error,
               Then then);
  SnapshotCopy(const SnapshotCopy&) = delete;
  SnapshotCopy& operator=(const SnapshotCopy&) = delete;
  ~SnapshotCopy();

  // The rest needs no source.
  bool is_downloaded() const { return is_downloaded_; }
  // Bytes have arrived just now, so the source is alive.
  bool is_arriving() const;
  std::uint64_t downloaded_bytes() const { return downloaded_bytes_; }

 private:
  void on_chunk(std::string_view message);
  void write_next();
  void load_keys();
  void load_rows(std::int64_t last_revision, Then then);
  void load_users(Then then);
  void publish();

  Session& session_;
  Connection& source_;
  const Scope scope_;
  const OnOtherHistory on_other_history_;
  const Then then_;
  std::shared_ptr<SnapshotFile> file_;
  Connection::Stream download_;
  std::vector<std::string> chunks_;  // not yet written
  std::size_t chunk_bytes_ = 0;
  std::uint64_t downloaded_bytes_ = 0;
  base::Instant last_chunk_at_;
  bool is_writing_ = false;
  bool is_downloaded_ = false;
};

}  // namespace etcd

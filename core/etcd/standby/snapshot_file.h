// core/etcd/standby/snapshot_file.h: a snapshot of the source in a temporary file, which a worker writes and then reads step by step.
#pragma once

#include <absl/container/btree_set.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "core/etcd/config.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/state/standby.h"
#include "core/node/backup/sha256.h"
#include "io/confirmed_read.h"
#include "io/disk.h"

namespace etcd::inline lockstep_internal {

// The loop may use it between two jobs.
class SnapshotFile final : private base::Source {
 public:
  // `state` says which rows the standby has already.
  SnapshotFile(io::Disk& disk, const standby::State& state, const StandbyLimits& limits)
      : disk_(disk), limits_(limits), published_(state.revision()), known_(state.last_main(), state.last_sub()) {}

  base::Status append(std::string_view bytes);
  // Verifies the checksum, and reads `users`.
  base::Status open();
  // Puts the next rows that the standby lacks into `step`. It stops before the first row above `last_revision`, and then sets `is_at_end`.
  base::Status read_rows(std::int64_t last_revision);

  std::int64_t compacted() const { return backup_->compacted(); }
  // The source has compacted revisions that the standby lacks, and with them the deletions of keys that the standby may have. This is the
  // revision for their tombstones; 0 if there is no such gap.
  std::int64_t gap_revision() const;
  // Whether the key exists at that revision. Requires: the rows were read up to it.
  bool has_key(std::string_view key) const { return keys_.contains(base::hash64(key)); }

  standby::Step step;
  std::string users;       // as in standby::Step
  std::string shared_row;  // the last record up to the standby's published revision, once `step` has rows or `is_at_end` is set
  bool is_at_end = false;
  std::int64_t revision = 1;     // the highest so far
  std::int64_t bump_marker = 0;  // as in standby::Report

 private:
  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    return io::read_confirmed(*file_, offset, into);
  }
  base::Result<std::uint64_t> size() override { return size_; }
  base::Status read_users();
  base::Status advance();

  io::Disk& disk_;
  const StandbyLimits limits_;
  const std::int64_t published_;
  const std::pair<std::int64_t, std::int64_t> known_;  // the standby's last row
  std::unique_ptr<io::PageFile> file_;
  std::uint64_t size_ = 0;
  node::Sha256 sum_;
  std::string tail_;  // the last bytes, which are the checksum in the end
  std::optional<BackupFile> backup_;
  std::optional<bbolt::Cursor> cursor_;
  std::optional<bbolt::Element> next_;
  absl::btree_set<std::uint64_t> keys_;
};

}  // namespace etcd

// core/archive/catalog.h: the files of an archive, and which entries follow each other in them.
//
// A *history* is a part of the archive within which a log index names one entry. The archiver begins another when the cluster has been
// restored or founded anew. A *gap* is a range of entries that the members had dropped before the archiver could read them. The next log
// file records it, which tells it from a missing file.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/file.h"

namespace archive::inline lockstep_internal {

// Returns the names in their order. Other files in the directory are ignored.
base::Result<std::vector<FileName>> list_files(io::Disk& disk);

// Opens a file as FileReader::open() does, even if a running archiver has sealed it since it was listed.
base::Result<FileReader> open_listed(io::Disk& disk, const FileName& name);

struct File {
  FileName name;
  Header header;    // empty if it cannot be read
  Summary summary;  // summarises the batches before the first damage
  // Why the file is not whole. A sealed file's records are not checked for this.
  std::optional<base::Error> damage;
};

// Reads the header and the trailer, or the whole of a file without a trailer. An error is the disk's.
base::Result<File> read_file(io::Disk& disk, const FileName& name);

// How far the log goes on without interruption.
struct Extent {
  enum class End : std::uint8_t { archive, gap, fault };
  base::LogIndex last;
  End end = End::archive;
  std::string reason;  // why no entry follows
};

struct History {
  std::uint32_t number = 0;
  std::string name;  // for --history: the number, without the archive's ID if the directory has only one archive
  LogSource source;  // that most of its files have; the others count as damaged
  std::vector<File> bases;
  std::vector<File> logs;
  std::vector<std::string> warnings;
  base::WallTime foreign_until;  // the end of the files that have this history's number, but another source
  // The entries that report a divergence, each with the last one after which the members agreed.
  std::map<base::LogIndex, base::LogIndex> divergences;

  // Fails if a later release has written a file.
  base::Status check_formats() const;
  // A member serves its state for a while after it has diverged. So bases and hashes are in doubt from the agreed index to the report.
  // Returns the report's index, or nullopt if there is no doubt at `index`.
  std::optional<base::LogIndex> doubt_at(base::LogIndex index) const;
  // Returns when the history's last base or batch was received.
  base::WallTime end_time() const;

  // Returns the file whose name shows that it has the entry, or null if there is none.
  const File* log_with(base::LogIndex entry) const;
  // Requires: no readable file has the entry after `last`.
  Extent end_at(base::LogIndex last) const;
  Extent extent_from(base::LogIndex applied) const;
};

// Oldest first, and several archives in the order of their ends. `not_found`: the directory has no file of an archive.
base::Result<std::vector<History>> read_catalog(io::Disk& disk);

// Reads the batches of consecutive log files.
class LogReader {
 public:
  // Begins with the file that has the entry after `applied`. Both references outlive it.
  LogReader(io::Disk& disk, const History& history, base::LogIndex applied) : disk_(disk), history_(history), last_(applied) {}

  // Returns false where the log ends or is interrupted.
  base::Result<bool> next();
  const Batch& batch() const { return batch_; }
  // The index of the batch's first entry. The first batches may begin at or before `applied`.
  base::LogIndex first() const { return first_; }

 private:
  base::Result<bool> open_next();

  io::Disk& disk_;
  const History& history_;
  const File* file_ = nullptr;
  std::optional<FileReader> reader_;
  Batch batch_;
  base::LogIndex first_;
  base::LogIndex last_;  // the last index in the batches so far
};

}  // namespace archive

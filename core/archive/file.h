// core/archive/file.h: one file of an archive: its name, and its checksummed records (docs/formats/archive.md).
//
// A file is *open* while it is written, and its name then ends in `.part`. It is *sealed* by a trailer and a rename, and never changes again.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/log.pb.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/disk.h"

namespace archive::inline lockstep_internal {

using Header = lockstep::records::ArchiveHeader;
using Batch = lockstep::records::ArchiveBatch;
using lockstep::records::AppliedState;
using lockstep::records::LogEntry;
using lockstep::records::LogSource;

inline constexpr std::uint32_t kFormatVersion = 1;

// Compares the application and the cluster ID, but not the lineage.
bool is_same_cluster(const LogSource& one, const LogSource& other);
bool is_same_source(const LogSource& one, const LogSource& other);
// `etcd, cluster cdf818194e3a8c32, lineage 5b1c09e2`
std::string source_text(const LogSource& source);

// As node::reported_divergence(), for an entry of the log.
std::optional<base::LogIndex> reported_divergence(const LogEntry& entry);

// A restore to a time may lack the writes of this long before it. Clocks that differ by more dispute each other.
inline constexpr base::Duration kTimeTolerance = std::chrono::seconds(1);

// A history's number is its archive's random ID, followed by three digits that count from 1. So the files of two archives have different
// names, even in one bucket. An archive that 0.4.0 has begun has the ID 0.
inline constexpr std::uint32_t kHistoriesPerArchive = 1000;
inline constexpr std::uint32_t kArchiveIdMax = 3'999'999;
inline std::uint32_t archive_of(std::uint32_t history) { return history / kHistoriesPerArchive; }

struct FileName {
  enum class Kind : std::uint8_t { base, log, open_log };
  Kind kind = Kind::base;
  std::uint32_t history = 0;
  base::LogIndex index;  // the index of a base's last entry, or of a log file's first
  base::LogIndex last;   // the last index of a sealed log file

  bool operator==(const FileName& other) const = default;
  // Orders by history, and then with bases first, by index.
  bool operator<(const FileName& other) const;
};

std::string to_text(const FileName& name);
// Returns nullopt if the name is not that of an archive's file.
std::optional<FileName> parse_file_name(std::string_view text);

// What the trailer of a log file says about its batches. That of a base is empty.
struct Summary {
  base::LogIndex last;          // before the file's first entry if it has none
  std::uint64_t last_hash = 0;  // node::entry_hash() of that entry; 0: there is none
  std::int64_t revision = 0;    // at least that after `last`
  base::WallTime first_time;    // when the first batch was received
  base::WallTime last_time;     // the latest time at which one was

  void add(const Batch& batch);
};

// After an error it must not be used again, and nothing since its last sync may be relied on.
class FileWriter {
 public:
  // Replaces a file of that name. Nothing is durable yet.
  static base::Result<FileWriter> create(io::Disk& disk, std::string name, const Header& header);

  // Requires: `record` is not empty.
  base::Status append(std::string_view record);
  base::Status sync() { return file_->sync(); }
  // Makes the file durable under another name, and leaves it open.
  base::Status move_to(std::string name);
  base::Status seal(const Summary& summary, std::string name);
  std::uint64_t size() const { return size_; }

 private:
  FileWriter(io::Disk& disk, std::string name, std::unique_ptr<io::PageFile> file)
      : disk_(&disk), name_(std::move(name)), file_(std::move(file)) {}
  base::Status write(std::string_view bytes);

  io::Disk* disk_;
  std::string name_;
  std::unique_ptr<io::PageFile> file_;
  std::uint64_t size_ = 0;
  std::uint64_t checksum_ = 0;  // the checksum of the last record; it covers all earlier ones
};

// Whatever the file contains, the result is records or an error that names the file.
class FileReader {
 public:
  // Checks that the header fits the name.
  static base::Result<FileReader> open(io::Disk& disk, const FileName& name);

  const Header& header() const { return header_; }
  // Reads only the end of a sealed file.
  base::Result<Summary> read_trailer();
  // Reads the next record. Returns false at the trailer, and in an open file also at a record that is incomplete.
  base::Result<bool> next(std::string& record);
  base::Result<bool> next(Batch& batch);
  // The bytes of an open file after its last complete record, once next() has returned false.
  std::uint64_t ignored_bytes() const { return size_ - offset_; }

 private:
  FileReader(const FileName& name, std::unique_ptr<io::PageFile> file) : name_(name), file_(std::move(file)) {}
  base::Status read_header();
  base::Result<bool> read_record(std::string& record);
  base::Result<Summary> read_trailer(std::uint64_t offset, std::optional<std::uint64_t> checksum);
  base::Status read(std::uint64_t offset, std::uint64_t size, std::string& into);
  std::unexpected<base::Error> damaged(const std::string& what) const;

  FileName name_;
  std::unique_ptr<io::PageFile> file_;
  Header header_;
  std::uint64_t size_ = 0;
  std::uint64_t offset_ = 0;
  std::uint64_t checksum_ = 0;
};

}  // namespace archive

// core/archive/writer.h: writes and expires the files of an archive. Its calls block, so the archiver makes them in jobs.
//
//   closed -> open -> closed, at any error
//
// Invariants:
//   - A file gets a name of the archive only after its content is durable. Until then it has one of two temporary names.
//   - At most one log file is open. Each of its batches is durable when append() returns.
//   - The header of a log file covers its entries: it says from where a base is needed, and which divergences they report.
//   - A file is removed only when a later base is durable and has been verified (upkeep.h).
//
// A failed sync may leave bytes in the page cache that the disk lacks. So open() continues the open file in a copy, both after an error and
// after a crash. It drops an unfinished base.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/archive/catalog.h"
#include "core/archive/upkeep.h"
#include "core/base/hash.h"
#include "storage/sqlite/snapshot_format.h"

namespace archive::inline lockstep_internal {

struct WriterOptions {
  // A log file is sealed when its first entry is this old, or when it is this large.
  base::Duration file_time = std::chrono::minutes(1);
  std::uint64_t file_bytes = 16U << 20U;
  base::Duration retention = std::chrono::hours(7 * 24);  // every point of this time stays restorable; 0: nothing expires
  std::uint64_t step_bytes = 1U << 20U;                   // one job writes or verifies about this much, so that the log does not wait
};

// Where the archive ends.
struct Position {
  std::uint32_t history = 0;  // 0: the archive is empty
  LogSource source;
  bool has_ended = false;       // the history cannot be continued
  base::LogIndex last;          // the next entry follows this one; 0: the history has no base yet
  std::uint64_t last_hash = 0;  // the hash of that entry; 0: unknown
  base::WallTime last_time;     // when the newest batch was received
  Header base;                  // the header of the history's newest base; empty if it has none
  // An older base may not lead to `last`: a gap, an amendment, a divergence or a damaged file lies between them.
  base::LogIndex base_needed_from;
  bool has_upkeep = false;  // Writer::continue_upkeep() has work
  std::string damage;       // the last that was found

  bool has_usable_base() const { return base.index() > 0 && base::LogIndex(base.index()) >= base_needed_from; }
};

class Writer {
 public:
  Writer(io::Disk& disk, const WriterOptions& options)
      : disk_(disk), options_(options), upkeep_(disk, options.retention, options.step_bytes) {}

  const Position& position() const { return position_; }
  // Sets the clock that measures the running time. Call it before each of the other functions.
  void set_monotonic_time(base::Instant now) { monotonic_ = now; }

  // After an error it first removes what has expired, which may be the only way to get space.
  base::Status open(base::WallTime now);
  // Call it after any error. It touches no file.
  void close();
  bool is_open() const { return is_open_; }

  // All of the following require is_open().

  // `archive_id` is random, and is used only if the archive is empty.
  base::Status begin_history(const LogSource& source, std::uint32_t archive_id);
  // The batch's entries follow position().last. Of batches that only show that nothing has happened, it keeps one for each second.
  base::Status append(Batch batch);
  // The log goes on after this index, and the entries up to it are a gap. Requires: it is above position().last.
  base::Status skip_to(base::LogIndex index);
  // Seals the open file if it has an entry.
  base::Status seal();
  base::Status seal_if_due(base::WallTime now);

  // The first piece of a snapshot has its header. A new base replaces an unfinished one.
  base::Status begin_base(base::LogIndex index, const std::string& software, base::WallTime now);
  base::Status add_to_base(std::string piece);
  // Then begins a pass of upkeep.
  base::Status finish_base();
  base::Status drop_base();

  // If these find that the last entry cannot be restored, the position has no usable base afterwards. The first one is cheap.
  base::Status check_presence();
  base::Status begin_upkeep(base::WallTime now);
  base::Status continue_upkeep();

 private:
  struct OpenLog {
    FileWriter file;
    FileName name;
    Header header;
    Summary summary;
    std::optional<base::WallTime> first_entry_at;
  };
  struct NewBase {
    FileWriter file;
    Header header;
    sqlite::SnapshotParser parser;
    base::Hash128 rows;
  };

  base::Status load(const History& history);
  base::Status continue_log(FileName name, const Header& header);
  base::Status open_log(const Header& header);
  bool note_special_entries(const Batch& batch, base::LogIndex first, Header& header);
  base::Status write(const Batch& batch);
  base::Status end_log();
  void mark_damaged(const FileName& name, const std::string& why);
  std::int64_t running_time() const { return *running_offset_ + monotonic_.since_start().count(); }
  Header header_for(base::LogIndex index, base::WallTime now) const;

  io::Disk& disk_;
  const WriterOptions options_;
  Upkeep upkeep_;
  base::Instant monotonic_;
  std::optional<std::int64_t> running_offset_;  // from the monotonic clock; the first open() sets it
  bool is_open_ = false;
  Position position_;
  base::LogIndex last_archived_;  // below position_.last after skip_to()
  base::LogIndex last_special_;   // the last amendment or report of a divergence
  std::optional<OpenLog> log_;
  std::optional<Batch> unwritten_;  // the newest batch, if it has no news
  std::optional<NewBase> base_;
};

}  // namespace archive

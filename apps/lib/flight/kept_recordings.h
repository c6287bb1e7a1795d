// apps/lib/flight/kept_recordings.h: keeps a member's recordings replayable while its files change, and deletes archives to make room.
//
// Archives of renewals are deleted first, and then those of crashes, each oldest first. The limit never costs the current recording or
// that of the last crash; only a nearly full disk does.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "apps/lib/flight/old_pages.h"
#include "apps/lib/flight/recording_writer.h"

namespace flight::inline lockstep_internal {

struct MemberFiles {
  std::vector<KeptFile> files;
  std::set<FileId> ids;
};

class KeptRecordings {
 public:
  struct Options {
    std::string shelf;
    std::uint64_t bytes_max = UINT64_MAX;                              // the size limit for all recordings together
    std::size_t renewals_max = 0;                                      // how many archives of renewals are kept
    std::function<void(const std::string& why)> on_current_lost = {};  // a job cannot save an old page; the member's write proceeds
    std::uint64_t free_bytes_min = kFreeBytesMin;
  };
  explicit KeptRecordings(Options options) : options_(std::move(options)) {}

  // Call these before other threads use the object. open_archives() skips the archives that it cannot open, and returns one's error.
  base::Status open_archives(const MemberFiles& files);
  base::Status open_current(const Recording& recording, const MemberFiles& files);

  // The other methods are thread-safe. These five never wait.
  bool shares(FileId file) const;
  bool is_empty() const { return archives_.empty() && all_.empty(); }
  std::uint64_t bytes() const;
  bool exceeds_limit() const { return exceeds_limit_; }  // although nothing more may be deleted
  // The paths of crash recordings that were deleted since the last call. For one thread only.
  std::vector<std::string> take_deleted_crashes();

  // Call it before the current recording grows. Deletes archives early, so that the member's jobs seldom have to.
  void before_growth(std::uint64_t bytes);
  void before_change(const FileChange& change, io::PageFile& file);
  void before_removal(const FileStatus& file);
  // The member has run out of space on this device. If the recordings are there too, all are given up. Returns whether there were any.
  bool on_no_space(std::uint64_t device);
  void sync();
  void close_current();
  // Call it when the member has stopped.
  void write_indexes();

 private:
  struct Kept {
    std::string path;
    bool is_crash = false;
    bool is_surplus = false;  // there are too many of its kind
    bool is_reported = false;
    std::unique_ptr<OldPages> pages;
    std::atomic<std::uint64_t> bytes = 0;
    std::atomic<bool> is_deleted = false;
  };

  void free_disk_space();
  void erase(Kept& archive);
  bool is_disk_full() const { return free_bytes_at(options_.shelf) < options_.free_bytes_min / 2; }

  const Options options_;
  std::deque<Kept> archives_;  // in the order in which they are deleted
  Kept current_;
  std::vector<Kept*> all_;  // those that have `pages`; the current one first
  std::atomic<bool> exceeds_limit_ = false;
};

}  // namespace flight

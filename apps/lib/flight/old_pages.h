// apps/lib/flight/old_pages.h: preserves a member's files as they were when a recording began, without copying them.
//
// A hard link preserves a file that the member renames or removes. When the member writes to a file, each page is saved before its first
// change. This continues in later processes for as long as the recording is kept.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/lib/flight/blocks.h"
#include "apps/lib/flight/recording.h"
#include "io/disk.h"

namespace flight::inline lockstep_internal {

// A range of bytes that the member is about to change.
struct FileChange {
  FileId file;
  std::uint64_t begin = 0;
  std::uint64_t end = UINT64_MAX;
};

// Keeps the old pages of one recording. It is thread-safe.
class OldPages {
 public:
  // Protects those of the recording's files that are among `member_files`.
  static base::Result<std::unique_ptr<OldPages>> open(const Recording& recording, const std::set<FileId>& member_files);

  // The disk space that the recording's files took when they were opened: old pages, and files that the member does not share.
  std::uint64_t initial_bytes() const { return initial_bytes_; }
  bool shares(FileId file) const { return linked_.contains(file); }  // never waits
  // Returns how many bytes save() would write.
  std::uint64_t unsaved_bytes(const FileChange& change);
  base::Status save(const FileChange& change, io::PageFile& file);
  void sync();
  // Writes down which pages are saved, so that the next process need not read them.
  void write_index();
  // Stops saving pages.
  void close();

 private:
  struct Linked {
    std::uint32_t number = 0;      // index into Head::files
    std::uint64_t size = 0;        // when the recording began
    std::uint64_t first_page = 0;  // index into is_saved_
  };

  std::uint64_t read_index();
  std::vector<std::uint64_t> unsaved_pages(const FileChange& change) const;

  std::string path_;
  std::map<FileId, Linked> linked_;
  std::uint64_t initial_bytes_ = 0;
  std::mutex mutex_;
  std::string is_saved_;  // one byte for each page of each file
  std::optional<BlockWriter> pages_;
  std::uint64_t synced_ = 0;
};

// Writes the saved pages from the file at `path` into the copies of the kept files. A copied recording has no such file.
base::Status put_back_old_pages(const std::string& path, const std::vector<Descriptor>& copies);

}  // namespace flight

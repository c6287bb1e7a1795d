// io/recording/medium.h: where a tape goes, and where it comes from.
//
// The loop and each queue of jobs write a *strand* of records. A strand hands its records over in *chunks*, always before another strand
// can learn what it did: when a turn, a job or a section (io/replay_hook.h) ends. So the order of the chunks is one in which everything could
// have happened on a single processor, and a playback follows it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/disk.h"

namespace io::recording {

inline constexpr std::uint64_t kLoopStrand = 0;

struct Chunk {
  std::uint64_t strand = kLoopStrand;
  std::string_view records;
};

// Every thread that records calls it.
class Sink {
 public:
  // Copies the chunk, and waits for no disk. False: the tape is over.
  virtual bool append(const Chunk& chunk) = 0;
  // Ends the tape although the member goes on.
  virtual void give_up(std::string_view why) = 0;
  // The lock behind sections, where there are threads.
  virtual void enter_section() {}
  virtual void leave_section() {}

 protected:
  ~Sink() = default;
};

class Source {
 public:
  // Valid until the next call. Nothing: the tape is over.
  virtual std::optional<Chunk> next() = 0;

 protected:
  ~Source() = default;
};

// Lets a job that is played stop halfway, while others go on. One of them runs at a time.
class JobStacks {
 public:
  // The loop calls these two. They return when the job has ended or has called suspend().
  virtual void start(std::uint64_t strand, std::function<void()> job) = 0;
  virtual bool resume(std::uint64_t strand) = 0;  // false: no job of that strand is suspended
  // A job calls it.
  virtual void suspend() = 0;

 protected:
  ~JobStacks() = default;
};

// The member's files as they were when the tape began. The playback changes them as the member did. They need no directories.
class FileCopies {
 public:
  virtual base::Result<std::unique_ptr<PageFile>> open_page_file(std::string_view path, Open mode) = 0;
  virtual base::Status rename(std::string_view from, std::string_view to) = 0;
  virtual base::Status remove(std::string_view path) = 0;  // also of a directory

 protected:
  ~FileCopies() = default;
};

// For a world with one thread.
class MemoryRecording final : public Sink, public Source {
 public:
  bool append(const Chunk& chunk) override {
    if (is_given_up_) return false;
    if (chunks_.empty() || chunks_.back().first != chunk.strand) chunks_.emplace_back(chunk.strand, "");
    chunks_.back().second += chunk.records;
    return true;
  }
  void give_up(std::string_view /*why*/) override { is_given_up_ = true; }
  bool is_given_up() const { return is_given_up_; }

  std::optional<Chunk> next() override {
    if (next_ == chunks_.size()) return std::nullopt;
    const auto& chunk = chunks_[next_++];
    return Chunk{chunk.first, chunk.second};
  }

 private:
  std::vector<std::pair<std::uint64_t, std::string>> chunks_;
  std::size_t next_ = 0;
  bool is_given_up_ = false;
};

}  // namespace io::recording

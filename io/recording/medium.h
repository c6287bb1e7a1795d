// io/recording/medium.h: the interfaces for storing and loading a recording.
//
// The loop and each job queue write a *strand* of records. A strand passes its records to the sink in *chunks*, always before another
// strand can observe its effects: at the end of a turn, a job or an ordered section (io/replay_hook.h). The order of the chunks is
// therefore a valid single-processor schedule, and a replay follows it.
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

namespace io::recording::inline lockstep_internal {

inline constexpr std::uint64_t kLoopStrand = 0;

struct Chunk {
  std::uint64_t strand = kLoopStrand;
  std::string_view records;
};

// Every thread that records calls it.
class Sink {
 public:
  // Copies the chunk without blocking on the disk. Returns false if the recording has ended.
  virtual bool append(const Chunk& chunk) = 0;
  // Ends the recording while the member keeps running.
  virtual void give_up(std::string_view why) = 0;
  // The lock that implements ordered sections, in a world with threads.
  virtual void enter_section() {}
  virtual void leave_section() {}

 protected:
  ~Sink() = default;
};

class Source {
 public:
  // The chunk is valid until the next call. Returns nullopt at the end of the recording.
  virtual std::optional<Chunk> next() = 0;

 protected:
  ~Source() = default;
};

// Lets a replayed job suspend midway while others continue. Only one runs at a time.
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

// Copies of the member's files from the start of the recording. The replay changes them as the member did. Directories need not exist.
class FileCopies {
 public:
  virtual base::Result<std::unique_ptr<PageFile>> open_page_file(std::string_view path, Open mode) = 0;
  virtual base::Status rename(std::string_view from, std::string_view to) = 0;
  virtual base::Status remove(std::string_view path) = 0;  // also of a directory

 protected:
  ~FileCopies() = default;
};

// Keeps a recording in memory. It suits only a world with one thread.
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

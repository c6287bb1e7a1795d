// core/node/lineage/record_writer.h: writes a running member's lineage record, off the loop.
//
// Raft never waits for it, because a member with a full disk must still take part. A failed write is retried.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "core/node/lineage/record.h"
#include "io/completion.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class LineageWriter final : private io::Job, private io::Timer {
 public:
  // `on_attempt` is called on a turn of its own after each attempt to write, whether that has succeeded or not.
  LineageWriter(const io::World& world, const LineageRecord& durable, std::function<void()> on_attempt)
      : world_(world), on_attempt_(std::move(on_attempt)), wanted_(durable), durable_(durable) {}
  LineageWriter(const LineageWriter&) = delete;
  LineageWriter& operator=(const LineageWriter&) = delete;
  // Requires: no job is running, or the member crashed.
  ~LineageWriter() { stop(); }

  // Has no effect if that is the record already.
  void write(const LineageRecord& record);
  const LineageRecord& wanted() const { return wanted_; }
  const LineageRecord& durable() const { return durable_; }
  bool is_writing() const { return is_writing_; }

  // Starts no further job, and no longer calls `on_attempt`.
  void stop();
  // Returns false if no job is running. Otherwise `done` completes when it has finished. Requires: stop() was called.
  bool wait(io::Completion& done);

 private:
  void on_timer() override;
  void run() override;
  void finished() override;

  const io::World& world_;
  const std::function<void()> on_attempt_;
  LineageRecord wanted_;
  LineageRecord durable_;
  bool is_writing_ = false;
  bool has_failed_ = false;  // the last attempt
  bool is_stopped_ = false;
  io::Completion* waiting_ = nullptr;
  // The job owns these two while it runs.
  LineageRecord written_;
  base::Status status_;
  std::unique_ptr<io::WorkQueue> queue_;
};

}  // namespace node

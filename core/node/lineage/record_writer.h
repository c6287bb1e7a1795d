// core/node/lineage/record_writer.h: writes a running member's lineage record, off the loop.
#pragma once

#include <functional>
#include <utility>

#include "core/node/lineage/record.h"
#include "core/replica/record_jobs.h"
#include "io/completion.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class LineageWriter {
 public:
  // `on_attempt` is called on a turn of its own after each attempt to write, whether that has succeeded or not.
  LineageWriter(const io::World& world, const LineageRecord& durable, std::function<void()> on_attempt)
      : world_(world), on_attempt_(std::move(on_attempt)), wanted_(durable), durable_(durable) {}

  // Has no effect if that is the record already.
  void write(const LineageRecord& record);
  const LineageRecord& wanted() const { return wanted_; }
  const LineageRecord& durable() const { return durable_; }
  replica::RecordJobs& jobs() { return jobs_; }

 private:
  const io::World& world_;
  const std::function<void()> on_attempt_;
  LineageRecord wanted_;
  LineageRecord durable_;
  replica::RecordJobs jobs_{world_,
                            {"lineage", "failed to record the lineage in the data directory; retrying", std::chrono::milliseconds(200)}};
};

}  // namespace node

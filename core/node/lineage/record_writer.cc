#include "core/node/lineage/record_writer.h"

#include <chrono>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/mark.h"

namespace node::inline lockstep_internal {

void LineageWriter::write(const LineageRecord& record) {
  ASSERT(record.stage >= wanted_.stage);
  if (record == wanted_ || jobs_.is_stopped()) return;
  if (wanted_ != durable_) world_.observer.reached(base::Mark::lineage_record_outdated);
  wanted_ = record;

  const auto on_done = [this, record] {
    durable_ = record;
    on_attempt_();
  };
  const auto on_error = [this, record](const base::Error& /*error*/) {
    world_.observer.reached(base::Mark::lineage_write_failed);
    if (record == wanted_) on_attempt_();
    return record == wanted_;  // otherwise its successor is queued
  };
  jobs_.submit({[record](io::Disk& disk) { return write_lineage(disk, record); }, on_done, on_error});
}

}  // namespace node

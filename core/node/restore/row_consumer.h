// core/node/restore/row_consumer.h: receives the rows of a backup.
#pragma once

#include "core/base/result.h"
#include "storage/sqlite/backend.h"

namespace node::inline lockstep_internal {

class RowConsumer {
 public:
  // The view lasts until this returns. An error ends the work.
  virtual base::Status take(const sqlite::RowView& row) = 0;

 protected:
  ~RowConsumer() = default;
};

}  // namespace node

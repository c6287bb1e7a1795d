// storage/mvcc/store_options.h: what a store must know about etcd's rows.
#pragma once

#include "storage/mvcc/record.h"
#include "storage/sqlite/backend.h"

namespace mvcc::inline lockstep_internal {

// Returns the options for a store whose bucket `key` has records.
inline sqlite::BackendOptions for_records(sqlite::BackendOptions options) {
  options.bulk_of = bulk_of;
  return options;
}

}  // namespace mvcc

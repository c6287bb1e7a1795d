// apps/lockstep/raw_export/raw_directory.h: reads the data directory of a state machine on raw bytes (docs/formats/raw.md).
//
//   log:  ... state.applied | known to be committed ... committed | perhaps committed ... last
//
// The directory is not changed, and may be on a read-only file system.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/log_entry.h"
#include "core/base/result.h"
#include "storage/wal/wal.h"

namespace lockstep {

struct RawState {
  base::LogIndex applied;
  std::string bytes;  // what the program's encode_state() returned; empty for the initial state
};

struct RawDirectory {
  wal::Identity identity;
  std::optional<RawState> state;
  base::LogIndex after;              // the state's index; without a state, the last index that the WAL has dropped
  std::vector<base::Entry> entries;  // all log indices in (after, last.index]
  base::LogIndex committed;          // invariant: after <= committed <= last.index
  base::EntryId last;
};

enum class RawParts : std::uint8_t { state_and_log, log };

// Fails if the directory is missing, in use, damaged, or another program's. The error says what to do.
base::Result<RawDirectory> read_raw_directory(const std::string& path, RawParts parts);

}  // namespace lockstep

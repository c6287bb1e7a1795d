// apps/lockstep/snapshot/commands.h: the table entries of the `lockstep snapshot` subcommands.
//
// Their output and exit codes are those of etcdctl and etcdutl (backup reference §6). An error is printed to stderr as `Error: TEXT`.
#pragma once

#include <cstdio>
#include <string_view>

#include "apps/lib/runs/command_table.h"
#include "core/base/format.h"

namespace lockstep {

using SnapshotExit = int;
inline constexpr SnapshotExit kSnapshotGood = 0;
inline constexpr SnapshotExit kSnapshotFailed = 1;
inline constexpr SnapshotExit kSnapshotNotSupported = 4;
inline constexpr SnapshotExit kSnapshotInterrupted = 5;  // also for any failed save
inline constexpr SnapshotExit kSnapshotBadArguments = 128;

inline constexpr runs::Flag kWriteOutFlag{"write-out", "FORMAT", "output format: simple, json, fields or table", "simple", 'w'};
inline constexpr std::string_view kAllowCorruptFlag = "allow-corrupt";

// Prints the error, and returns `code`.
inline int snapshot_error(SnapshotExit code, std::string_view text) {
  base::println(stderr, "Error: {}", text);
  return code;
}
inline int snapshot_usage_error(std::string_view text) { return snapshot_error(kSnapshotBadArguments, text); }

runs::Command snapshot_save_command();
runs::Command snapshot_export_command();
runs::Command snapshot_restore_command();
runs::Command snapshot_status_command();
runs::Command snapshot_hashkv_command();

}  // namespace lockstep

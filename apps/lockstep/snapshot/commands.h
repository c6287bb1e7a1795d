// apps/lockstep/snapshot/commands.h: the commands of `lockstep snapshot`. Each takes what follows its word, and returns the exit code.
//
// They write and exit as etcd's tools do (backup reference §6): an error is one line, `Error: TEXT`, on stderr.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

using SnapshotExit = int;
inline constexpr SnapshotExit kSnapshotGood = 0;
inline constexpr SnapshotExit kSnapshotFailed = 1;
inline constexpr SnapshotExit kSnapshotNotSupported = 4;
inline constexpr SnapshotExit kSnapshotInterrupted = 5;  // or a save was refused
inline constexpr SnapshotExit kSnapshotBadArguments = 128;

// Prints the line.
int snapshot_error(SnapshotExit code, std::string_view text);

int run_snapshot_save(const std::vector<std::string>& arguments);
int run_snapshot_status(const std::vector<std::string>& arguments);
int run_snapshot_restore(const std::vector<std::string>& arguments);
int run_snapshot_hashkv(const std::vector<std::string>& arguments);

}  // namespace lockstep

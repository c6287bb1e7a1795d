// core/service/backup/backup.h: writes a service's backup file (docs/formats/service.md).
//
// The file holds the store's rows in the format of a Raft snapshot, without the members and the alarms of the cluster that it came from.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "core/base/ids.h"
#include "core/node/backup/backup_source.h"

namespace service::inline lockstep_internal {

// The file begins with this text, its format version (u32) and the size of the snapshot that follows (u64). Zeros pad it.
inline constexpr std::string_view kBackupMagic = "Lockstep service backup\n";
inline constexpr std::uint32_t kBackupVersion = 1;
// The same layout, from a member that may be corrupt. It is a version of its own, so that no earlier release takes it for a sound backup.
inline constexpr std::uint32_t kCorruptBackupVersion = 2;

std::unique_ptr<node::BackupSource> make_backup_source(base::EntryId applied, std::uint32_t version = kBackupVersion);

}  // namespace service

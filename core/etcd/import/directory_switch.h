// core/etcd/import/directory_switch.h: turns etcd's data directory into ours, or leaves it to etcd. In jobs only.
//
//   create `unfinished-import` -> write the store -> move etcd's files -> write the WAL -> rename it to `before-import`
//
// The rename commits the import. Until then undo_unfinished_import() restores etcd's directory, after an error or a crash. At no moment
// can etcd start on the directory without finding its own files (docs/formats/import.md).
#pragma once

#include <functional>
#include <string_view>

#include "core/base/result.h"
#include "core/etcd/config.h"
#include "core/etcd/import/etcd_directory.h"
#include "core/etcd/import/import_record.h"
#include "io/random.h"
#include "storage/wal/wal.h"

namespace etcd::inline lockstep_internal {

inline constexpr std::string_view kUnfinishedImport = "unfinished-import";
// Holds etcd's WAL files if they were in the directory of --wal-dir. ImportDisks::wal must omit this name from listings.
inline constexpr std::string_view kWalBeforeImport = ".before-import";

// Does nothing unless the data directory has kUnfinishedImport.
base::Status undo_unfinished_import(const ImportDisks& disks, const ServerConfig& config);

// Fails if files of a Lockstep member lie beside etcd's.
base::Status check_only_etcd_data(const ImportDisks& disks, const ServerConfig& config);

// `prepare` writes the store, if this member has one, and returns the log. An error undoes everything, as far as the disk allows.
base::Status switch_directory(const ImportDisks& disks, io::Random& random, const ServerConfig& config, const ImportSource& source,
                              const std::function<base::Result<wal::State>()>& prepare);

}  // namespace etcd

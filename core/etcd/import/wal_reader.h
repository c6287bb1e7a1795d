// core/etcd/import/wal_reader.h: reads the WAL files of etcd 3.4 to 3.7 (docs/etcd/files.md).
//
// It accepts the torn write that a killed process leaves: a last record whose end is missing, with nothing after it. Any other defect is an
// error, even one that etcd would repair, because the lost records may have been acknowledged.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/crc32c.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "storage/wal/wal.h"

namespace etcd::inline lockstep_internal {

// The highest term or log index that an import accepts. The peer protocol carries up to 2^62.
inline constexpr std::uint64_t kEtcdCounterMax = std::uint64_t{1} << 60U;

struct EtcdEntry {
  base::EntryId id;
  bool is_member_change = false;
  std::string data;
};

struct EtcdLog {
  wal::Identity identity;
  base::Term term;
  base::LogIndex committed;  // may lag
  base::EntryId last;
  bool has_start = false;          // the WAL records the snapshot that the reader began at
  std::vector<EtcdEntry> entries;  // after that snapshot: all member changes, and the other entries above `applied`
  std::string v2_key = {};         // the last key that a client wrote with the v2 API after that snapshot; empty if there is none
};

class EtcdWalReader {
 public:
  // `start` is the last entry of a Raft snapshot, or 0/0 to read the log from its beginning.
  EtcdWalReader(base::EntryId start, base::LogIndex applied) : start_(start), applied_(applied) { log_.last = start; }

  // Takes the files in order, from the one that holds `start`. Errors are `damaged`, name the offset, and are final.
  base::Status add_file(std::string_view file, bool is_last);
  EtcdLog& log() { return log_; }

 private:
  // Returns false if `bytes` is not the next record.
  bool is_next_record(std::string_view bytes, std::int64_t& type, std::string& data);
  base::Status add_record(std::int64_t type, const std::string& data);
  base::Status add_entry(const std::string& data);

  const base::EntryId start_;
  const base::LogIndex applied_;
  std::optional<base::Crc32c> crc_;  // covers the data of all records so far; the first record supplies it
  EtcdLog log_;
};

}  // namespace etcd

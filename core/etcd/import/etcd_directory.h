// core/etcd/import/etcd_directory.h: reads the data directory of a stopped etcd member, as etcd would at its next start. In jobs only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "core/base/source.h"
#include "core/etcd/import/etcd_members.h"
#include "core/etcd/import/wal_reader.h"
#include "io/confirmed_read.h"
#include "io/disk.h"

namespace etcd::inline lockstep_internal {

inline constexpr std::string_view kEtcdMemberDirectory = "member";
inline constexpr std::string_view kEtcdDatabase = "member/snap/db";

// Where the member's files are. Both disks outlive it.
struct ImportDisks {
  io::Disk& data;
  io::Disk& wal;  // `data`, unless --wal-dir is outside etcd's `member`
  std::string etcd_wal = "member/wal";
  std::string own_wal = "wal";  // equal to etcd_wal with such a --wal-dir
};

struct EtcdDirectory {
  EtcdLog log;           // its entries are those that the database lacks, and its v2 key may be the snapshot's
  std::string database;  // the path of the current one
  std::uint64_t database_bytes = 0;
  base::LogIndex applied;        // by the database
  EtcdMembers members;           // invariant: includes this member
  bool has_open_change = false;  // the log has a further member change, which may or may not be committed
};

// Fails if the files do not prove the member's log and the cluster's membership. The error says what to do. Changes nothing.
base::Result<EtcdDirectory> read_etcd_directory(const ImportDisks& disks, std::uint64_t learners_max);

// The warning about keys of the v2 API, which an import leaves behind. Empty if the member has none.
std::string v2_warning(const EtcdDirectory& directory);

// A file of the member, for BackupFile.
class DiskFile final : public base::Source {
 public:
  static base::Result<DiskFile> open(io::Disk& disk, std::string_view path);
  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    return io::read_confirmed(*file_, offset, into);
  }
  base::Result<std::uint64_t> size() override { return file_->size(); }

 private:
  explicit DiskFile(std::unique_ptr<io::PageFile> file) : file_(std::move(file)) {}
  std::unique_ptr<io::PageFile> file_;
};

// Adds the file's name to an error, and for corruption also what to do.
base::Error in_etcd_file(const std::string& path, const base::Error& error);

}  // namespace etcd

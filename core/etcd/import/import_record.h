// core/etcd/import/import_record.h: what a member remembers of its import, for peers that have not finished theirs.
//
// The record is the name of an empty file (docs/formats/import.md). So it appears atomically, and a flight recording holds it.
#pragma once

#include <string>
#include <string_view>

#include "core/api/etcd_files.pb.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/rpc/server.h"
#include "io/disk.h"

namespace etcd::inline lockstep_internal {

// This subdirectory of the data directory holds etcd's files and the import record.
inline constexpr std::string_view kBeforeImport = "before-import";

// The member whose data the cluster takes.
struct ImportSource {
  base::MemberId member;
  base::EntryId last;  // the end of the most up-to-date etcd log of any voter: the source's, unless that voter's database was rejected
  friend bool operator==(const ImportSource&, const ImportSource&) = default;
};

std::string record_name(base::ClusterId cluster, const ImportSource& source);

// The report of a member that has finished its import. It is empty if the member did not import etcd's data.
base::Result<lockstep::etcd_files::ImportReport> read_record(io::Disk& disk);

// Serves kPeerImportPath in a running member. It reads two directories on the loop, which only importing peers ever cause.
class ImportRecord final : public rpc::UnaryHandler {
 public:
  explicit ImportRecord(io::Disk& disk) : disk_(disk) {}
  void handle(rpc::UnaryCall& call, std::string_view request) override;

 private:
  io::Disk& disk_;
};

}  // namespace etcd

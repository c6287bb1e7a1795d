// core/node/lineage/record.h: what a member keeps about its lineage outside its store, which may lag behind the log or be fenced.
//
// The record is a directory of empty files (docs/formats/lineage.md), so no write can tear it. A change creates the new names durably
// before it removes the old ones. If a crash leaves both, the later state wins.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/result.h"
#include "io/disk.h"

namespace node::inline lockstep_internal {

inline constexpr std::string_view kLineageDirectory = "lineage";

struct LineageRecord {
  // The stages are listed in the order in which a data directory passes through them.
  enum class Stage : std::uint8_t {
    unknown,    // there is no record
    is_new,     // the member has never proposed its publication
    published,  // it may have
  };
  Stage stage = Stage::unknown;
  std::uint64_t origin = 0;    // 0: unknown, or the member is published and has a lineage
  std::uint64_t id = 0;        // 0: it has applied none
  bool is_superseded = false;  // members of another history have called this one, which it founded alone
  bool is_forced = false;      // it has started with --force-new-cluster, and the lineage of that start may not be committed

  friend bool operator==(const LineageRecord&, const LineageRecord&) = default;
};

// Call these in a job. What read_lineage() returns is durable. Writing an empty record removes the files.
base::Result<LineageRecord> read_lineage(io::Disk& disk);
base::Status write_lineage(io::Disk& disk, const LineageRecord& record);

}  // namespace node

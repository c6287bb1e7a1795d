// core/etcd/import/source_choice.h: decides whose etcd data a cluster takes (docs/decisions/0011-import.md).
//
// The *source* is the voter with the most up-to-date log. It could have won etcd's next election, so it has every acknowledged write
// (Raft §5.4). It imports its data once all voters have reported. The other members then start empty, and get a snapshot from it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/api/etcd_files.pb.h"
#include "core/base/result.h"
#include "core/etcd/import/etcd_directory.h"
#include "core/etcd/import/import_record.h"

namespace etcd {

using ImportReport = lockstep::etcd_files::ImportReport;

// `claim` is set while this member imports.
ImportReport own_report(const EtcdLog& log, const std::optional<ImportSource>& claim);

struct SourceChoice {
  std::optional<ImportSource> source;   // nullopt: this member must wait, and ask again
  base::Term term;                      // the highest that any member has reported
  std::vector<base::MemberId> missing;  // voters without a report, or without etcd's data
};

// `reports` are the responses of one round. Fails, with advice, if this member must not take part.
base::Result<SourceChoice> choose_source(const EtcdDirectory& own, const std::map<base::MemberId, ImportReport>& reports);

}  // namespace etcd

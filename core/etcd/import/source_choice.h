// core/etcd/import/source_choice.h: decides whose etcd data a cluster takes (docs/decisions/0011-import.md).
//
// A voter's database is *rejected* if it is unreadable, or differs from those of a majority of the voters (database_digest.h). The
// remaining databases must not differ. Among their voters, the one with the most up-to-date log is the *source*. That log must be at least
// as up-to-date as those of a majority: it could then have won etcd's next election, so it has every acknowledged write (Raft §5.4).
//
// The choice is a function of all voters' reports, so all members make the same one. The source imports its data. The other members then
// start empty, and get a snapshot from it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/import/database_digest.h"
#include "core/etcd/import/etcd_directory.h"
#include "core/etcd/import/import_record.h"

namespace etcd::inline lockstep_internal {

using ImportReports = std::map<base::MemberId, ImportReport>;

// `claim` is set while this member imports.
ImportReport own_report(const EtcdLog& log, DatabaseReport database, const std::optional<ImportSource>& claim);

struct SourceChoice {
  std::optional<ImportSource> source;   // nullopt: this member must wait, and ask again
  base::Term term;                      // the highest that any member has reported
  std::vector<base::MemberId> missing;  // voters without a report, or without etcd's data
  // The voters whose database the import discards, each with the end of a sentence that says why.
  std::map<base::MemberId, std::string> rejected = {};
};

// `reports` includes this member's. Fails, with advice, if this member must not take part, or if no database can be trusted.
base::Result<SourceChoice> choose_source(const EtcdDirectory& own, const ImportReports& reports);

}  // namespace etcd

#include "core/etcd/import/conversion.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/etcd/import/commands.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/rows.h"
#include "core/node/group.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "core/node/server/options.h"

namespace etcd {

namespace {

// The highest level whose rules are all etcd's. The members raise it after they have applied etcd's entries.
constexpr node::Level kImportLevel = node::Level::downgrades;

std::uint64_t import_bytes(const node::RowTotals& totals, const ServerConfig& config) {
  return node::bytes_needed(totals, node::store_options(config.tuning), node::log_options(config.tuning));
}

// Calls use(database, rows), and returns its result.
template <typename Use>
base::Status with_database(io::Disk& disk, const EtcdDirectory& directory, RestoredRows& restored, const Use& use) {
  base::Result<DiskFile> source = DiskFile::open(disk, directory.database);
  const base::Result<BackupFile> file = source ? BackupFile::open(*source) : base::fail(source.error());
  if (!file) return base::fail(in_etcd_file(directory.database, file.error()));
  const node::BackupRows rows = [&](node::RowConsumer& consumer) -> base::Status {
    const base::Result<RestoredRows> visited = visit_rows(*file, 0, consumer, {kImportLevel, directory.members.removed});
    if (!visited) return base::fail(visited.error());
    restored = *visited;
    return {};
  };
  return use(*file, rows);
}

// The source's data replaces that of all members, so it must not be the one that etcd found to differ.
base::Status check_not_corrupt(const BackupFile& file, base::MemberId self) {
  return file.visit("alarm", [self](std::string_view key, std::string_view /*value*/) -> base::Status {
    etcdserverpb::AlarmMember alarm;
    if (!node::parse(alarm, key) || alarm.alarm() != etcdserverpb::CORRUPT || alarm.memberid() != self.value()) return {};
    return base::fail(base::Code::invalid, "etcd has raised the CORRUPT alarm for this member; replace it in the etcd cluster first");
  });
}

struct Checked {
  node::RowTotals totals;
  std::vector<std::string> commands;
};

base::Result<Checked> check_source(const BackupFile& file, const node::BackupRows& rows, io::Random& random, const EtcdDirectory& directory,
                                   const ServerConfig& config, node::RestoreTimeouts* timeouts) {
  // Otherwise two members could each be the best among the voters that they know.
  if (directory.has_open_change) {
    return base::fail(base::Code::invalid,
                      "etcd stopped during a membership change; start etcd on all members, wait until it is healthy, and stop it again");
  }
  if (base::Status checked = check_not_corrupt(file, directory.log.identity.member); !checked) return base::fail(checked.error());
  base::Result<std::vector<std::string>> commands = translate_entries(directory.log.entries, file, config, random);
  if (!commands) return base::fail(commands.error());
  const base::Result<node::RowTotals> totals = node::check_rows(rows, timeouts);
  if (!totals) return base::fail(in_etcd_file(directory.database, totals.error()));
  return Checked{*totals, std::move(*commands)};
}

}  // namespace

base::Status check_import_space(io::Disk& disk, const EtcdDirectory& directory, const ServerConfig& config) {
  // A record takes more bytes in etcd's pages than in ours.
  if (node::check_free_bytes(disk, import_bytes({{}, 0, directory.database_bytes}, config))) return {};
  RestoredRows ignored;
  return with_database(disk, directory, ignored, [&](const BackupFile& /*file*/, const node::BackupRows& rows) -> base::Status {
    const base::Result<node::RowTotals> totals = node::check_rows(rows);
    if (!totals) return base::fail(in_etcd_file(directory.database, totals.error()));
    return node::check_free_bytes(disk, import_bytes(*totals, config));
  });
}

base::Result<ImportEstimate> estimate_import(io::Disk& disk, io::Random& random, const EtcdDirectory& directory,
                                             const ServerConfig& config) {
  RestoredRows restored;
  ImportEstimate estimate;
  const base::Status done =
      with_database(disk, directory, restored, [&](const BackupFile& file, const node::BackupRows& rows) -> base::Status {
        const base::Result<Checked> checked = check_source(file, rows, random, directory, config, nullptr);
        if (!checked) return base::fail(checked.error());
        estimate = {restored.revision, checked->commands.size(), import_bytes(checked->totals, config)};
        return node::check_free_bytes(disk, estimate.bytes_needed);
      });
  if (!done) return base::fail(done.error());
  return estimate;
}

base::Result<wal::State> convert_source(io::Disk& disk, io::Random& random, const EtcdDirectory& directory, const ServerConfig& config,
                                        base::Term term, node::RestoreTimeouts& timeouts) {
  wal::State log = empty_log(directory, directory.log.identity.member);
  log.start.last_dropped = {term.next(), directory.log.last.index.next()};
  log.store_mark.applied = log.start.last_dropped.index;
  RestoredRows ignored;
  const base::Status done =
      with_database(disk, directory, ignored, [&](const BackupFile& file, const node::BackupRows& rows) -> base::Status {
        base::Result<Checked> checked = check_source(file, rows, random, directory, config, &timeouts);
        if (!checked) return base::fail(checked.error());
        for (std::string& command : checked->commands) {
          log.entries.push_back(
              {{term.next(), log.last().index.next()}, base::EntryKind::command, std::make_shared<const std::string>(std::move(command))});
        }
        return node::write_store(disk, random, rows, checked->totals, node::store_options(config.tuning), log.start.last_dropped, timeouts);
      });
  if (!done) return base::fail(done.error());
  // No other log can win an election, so these entries count as committed.
  log.hard_state = {term.next(), base::MemberId::none, log.last().index};
  return log;
}

wal::State empty_log(const EtcdDirectory& directory, base::MemberId source) {
  const wal::Identity& identity = directory.log.identity;
  const raft::Configuration all = node::initial_configuration({identity.cluster, identity.member, directory.members.current});
  // A member that lags may not know the source yet. The source's snapshot corrects that.
  const raft::Member* const known = all.find(source);
  const raft::Configuration alone{{{source, false, (known != nullptr ? *known : node::configuration_member(source, {}, false)).context}}};
  wal::State log;
  log.identity = identity;
  log.start.configuration = raft::encode(raft::toward(alone, all));
  log.store_mark.generation = node::kRestoredGeneration;
  return log;
}

}  // namespace etcd

#include "core/etcd/import/conversion.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/base/assert.h"
#include "core/etcd/import/commands.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/rows.h"
#include "core/node/group.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "core/node/server/options.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/store_options.h"

namespace etcd::inline lockstep_internal {

namespace {

// The highest level whose rules are all etcd's. The members raise it after they have applied etcd's entries.
constexpr node::Level kImportLevel = node::Level::release_0_2;

std::uint64_t import_bytes(const node::RowTotals& totals, const ServerConfig& config) {
  return node::bytes_needed(totals, node::store_options(config.tuning), node::log_options(config.tuning));
}

// Calls use(database, rows), and returns its result.
template <typename Value, typename Use>
base::Result<Value> with_database(io::Disk& disk, const EtcdDirectory& directory, const Use& use) {
  base::Result<DiskFile> source = DiskFile::open(disk, directory.database);
  const base::Result<BackupFile> file = source ? BackupFile::open(*source) : base::fail(source.error());
  if (!file) return base::fail(in_etcd_file(directory.database, file.error()));
  const node::BackupRows rows = [&](node::RowConsumer& consumer) -> base::Status {
    const base::Result<RestoredRows> visited = visit_rows(*file, 0, consumer, {kImportLevel, directory.members.removed});
    return visited ? base::Status() : base::fail(visited.error());
  };
  return use(*file, rows);
}

// The members that a CORRUPT alarm names at the end of the log.
base::Result<std::set<std::uint64_t>> read_corrupt_alarms(const BackupFile& file, const EtcdLog& log) {
  std::set<std::uint64_t> members;
  const base::Status read = file.visit("alarm", [&members](std::string_view key, std::string_view /*value*/) -> base::Status {
    etcdserverpb::AlarmMember alarm;
    if (node::parse(alarm, key) && alarm.alarm() == etcdserverpb::CORRUPT) members.insert(alarm.memberid());
    return {};
  });
  if (!read) return base::fail(read.error());
  for (const EtcdEntry& entry : log.entries) {
    const std::optional<EtcdRequest> request = parse_request(entry).value_or(std::nullopt);
    etcdserverpb::AlarmRequest alarm;
    if (!request || request->kind != CommandKind::alarm || !node::parse(alarm, request->message)) continue;
    if (alarm.alarm() != etcdserverpb::CORRUPT) continue;
    if (alarm.action() == etcdserverpb::AlarmRequest::ACTIVATE) members.insert(alarm.memberid());
    if (alarm.action() == etcdserverpb::AlarmRequest::DEACTIVATE) members.erase(alarm.memberid());
  }
  return members;
}

// The source's data replaces that of all members, so it must not be the one that etcd found to differ. etcd 3.4 and 3.5 name member 0,
// which may be any.
base::Status check_not_corrupt(const BackupFile& file, const EtcdLog& log) {
  const base::Result<std::set<std::uint64_t>> members = read_corrupt_alarms(file, log);
  if (!members) return base::fail(members.error());
  const bool is_named = members->contains(log.identity.member.value());
  if (!is_named && !members->contains(0)) return {};
  return base::fail(base::Code::invalid, std::string("etcd has raised the CORRUPT alarm for ") + (is_named ? "this" : "an unnamed") +
                                             " member; start etcd on all members, replace any whose hash differs in `etcdctl endpoint "
                                             "hashkv --cluster`, and run `etcdctl alarm disarm`");
}

// Returns the commands that the database lacks.
base::Result<std::vector<std::string>> check_source(const BackupFile& file, io::Random& random, const EtcdDirectory& directory,
                                                    const ServerConfig& config) {
  // Otherwise two members could each be the best among the voters that they know.
  if (directory.has_open_change) {
    return base::fail(base::Code::invalid,
                      "etcd stopped during a membership change; start etcd on all members, wait until it is healthy, and stop it again");
  }
  if (base::Status checked = check_not_corrupt(file, directory.log); !checked) return base::fail(checked.error());
  return translate_entries(directory.log.entries, file, config, random);
}

}  // namespace

base::Result<DatabaseDigest> read_digest(io::Disk& disk, const EtcdDirectory& directory, node::RestoreTimeouts* timeouts) {
  return with_database<DatabaseDigest>(disk, directory, [&](const BackupFile& file, const node::BackupRows& rows) {
    base::Result<DatabaseDigest> digest = DatabaseDigest::read(rows, file.compacted(), directory, timeouts);
    if (!digest) digest = base::fail(in_etcd_file(directory.database, digest.error()));
    return digest;
  });
}

base::Status check_import_space(const ImportDisks& disks, const node::RowTotals& totals, const ServerConfig& config) {
  if (base::Status checked = node::check_free_bytes(disks.data, import_bytes(totals, config)); !checked) return checked;
  base::Status checked = node::check_free_bytes(disks.wal, 2 * node::log_options(config.tuning).segment_bytes);
  if (!checked) checked.error().detail.insert(0, "the WAL directory: ");
  return checked;
}

base::Result<ImportEstimate> estimate_import(const ImportDisks& disks, io::Random& random, const EtcdDirectory& directory,
                                             const ServerConfig& config) {
  const base::Result<std::vector<std::string>> commands = with_database<std::vector<std::string>>(
      disks.data, directory,
      [&](const BackupFile& file, const node::BackupRows&) { return check_source(file, random, directory, config); });
  if (!commands) return base::fail(commands.error());
  const base::Result<DatabaseDigest> digest = read_digest(disks.data, directory, nullptr);
  if (!digest) return base::fail(digest.error());
  if (base::Status checked = check_import_space(disks, digest->totals(), config); !checked) return base::fail(checked.error());
  return ImportEstimate{digest->revision(), commands->size(), import_bytes(digest->totals(), config)};
}

base::Result<wal::State> convert_source(io::Disk& disk, io::Random& random, const EtcdDirectory& directory, const DatabaseDigest& digest,
                                        const ServerConfig& config, base::Term term, node::RestoreTimeouts& timeouts) {
  ASSERT(term >= directory.log.term);
  ASSERT(directory.applied <= directory.log.last.index);
  wal::State log = empty_log(directory, directory.log.identity.member);
  log.start.last_dropped = {term.next(), directory.log.last.index.next()};
  log.store_mark.applied = log.start.last_dropped.index;
  const base::Status done = with_database<void>(disk, directory, [&](const BackupFile& file, const node::BackupRows& rows) -> base::Status {
    base::Result<std::vector<std::string>> commands = check_source(file, random, directory, config);
    if (!commands) return base::fail(commands.error());
    for (std::string& command : *commands) {
      log.entries.push_back(
          {{term.next(), log.last().index.next()}, base::EntryKind::command, std::make_shared<const std::string>(std::move(command))});
    }
    const sqlite::BackendOptions options = mvcc::for_records(node::store_options(config.tuning));
    base::Status written = node::write_store(disk, random, rows, digest.totals(), options, log.start.last_dropped, timeouts);
    // The same rows were readable before, so the fault is the disk's. The next start compares the database with the others again.
    if (!written && (written.error().code == base::Code::damaged || written.error().code == base::Code::invalid))
      written.error().detail += "; a file changed during the import, so check this member's disk, and start lockstepd again";
    return written;
  });
  if (!done) return base::fail(done.error());
  ASSERT(log.entries.size() <= directory.log.entries.size());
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

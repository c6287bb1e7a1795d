#include "core/etcd/restore/rows.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <optional>
#include <set>
#include <utility>

#include "core/api/level.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/membership.pb.h"
#include "core/base/assert.h"
#include "core/etcd/restore/auth_rows.h"
#include "core/etcd/restore/lease_rows.h"
#include "core/node/level_list.h"
#include "core/node/state/members.h"
#include "core/node/version.h"
#include "storage/mvcc/compacted_row.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::int64_t kRevisionMax = std::numeric_limits<std::int64_t>::max() / 2;  // leaves a restored store room for writes

// What a backup has besides its keys, which are many.
struct SmallThings {
  LeaseRows leases;
  AuthRows auth;
  std::vector<etcdserverpb::AlarmMember> alarms;
  std::string cluster_version;

  base::Status read(const BackupFile& file);
  base::Status write_members(node::RowConsumer& taker, const ClusterRows& cluster) const;
  base::Status write_alarms(node::RowConsumer& taker) const;
};

base::Status SmallThings::read(const BackupFile& file) {
  if (base::Status read = file.visit("lease", std::bind_front(&LeaseRows::add, &leases)); !read) return read;
  if (base::Status read = auth.read(file); !read) return read;
  std::set<std::pair<int, std::uint64_t>> seen;  // one alarm has several encodings, and a store refuses to have it twice
  const auto add_alarm = [this, &seen](std::string_view key, std::string_view /*value*/) -> base::Status {
    etcdserverpb::AlarmMember alarm;
    const bool is_alarm = alarm.ParseFromArray(key.data(), static_cast<int>(key.size()));
    if (!is_alarm) return base::fail(base::Code::damaged, "the backup has an alarm that cannot be read");
    alarm.DiscardUnknownFields();
    if (alarm.alarm() != etcdserverpb::NONE && seen.emplace(alarm.alarm(), alarm.memberid()).second) alarms.push_back(std::move(alarm));
    return {};
  };
  if (base::Status read = file.visit("alarm", add_alarm); !read) return read;
  return file.visit("cluster", [this](std::string_view key, std::string_view value) -> base::Status {
    if (key == "clusterVersion") cluster_version = value;
    return {};
  });
}

// The level is what the rows need, and no higher: members of the new cluster agree on more by themselves.
base::Status SmallThings::write_members(node::RowConsumer& taker, const ClusterRows& cluster) const {
  const std::optional<node::Version> version = node::parse_version(cluster_version);
  if (version && *version <= *node::parse_version(node::kClusterVersion)) {
    membershippb::ClusterVersionSetRequest record;
    record.set_ver(node::to_cluster_version(*version));
    const std::string value = record.SerializeAsString();
    if (base::Status taken = taker.take({sqlite::Bucket::members, 0, 0, 0, value}); !taken) return taken;
  }
  std::uint64_t row = 0;
  for (const base::MemberId id : cluster.removed) {
    membershippb::Member removed;
    removed.set_id(id.value());
    const std::string value = removed.SerializeAsString();
    if (base::Status taken = taker.take({sqlite::Bucket::members, ++row, 0, 0, value}); !taken) return taken;
  }
  const node::Level level = std::max(cluster.level, !auth.is_empty()  ? node::Level::users
                                                    : !alarms.empty() ? node::Level::alarms
                                                                      : node::Level::first);
  if (level == node::Level::first) return {};
  lockstep::FeatureLevel record;
  record.set_level(node::to_number(level));
  const std::string value = record.SerializeAsString();
  return taker.take({sqlite::Bucket::members, node::Members::kLevelRow, 0, 0, value});
}

base::Status SmallThings::write_alarms(node::RowConsumer& taker) const {
  std::uint64_t row = 0;
  for (const etcdserverpb::AlarmMember& alarm : alarms) {
    const std::string value = alarm.SerializeAsString();
    if (base::Status taken = taker.take({sqlite::Bucket::alarm, ++row, 0, 0, value}); !taken) return taken;
  }
  return {};
}

}  // namespace

base::Result<RestoredRows> visit_rows(const BackupFile& file, std::uint64_t revision_bump, node::RowConsumer& taker,
                                      const ClusterRows& cluster) {
  SmallThings small;
  if (base::Status read = small.read(file); !read) return base::fail(read.error());
  KeyRows keys(small.leases.ids(), taker);
  const base::Status read = file.visit("key", [&keys](std::string_view key, std::string_view value) { return keys.add(key, value); });
  if (!read) return base::fail(read.error());

  // Where everything was deleted and compacted the compaction alone knows how far the revisions have come.
  RestoredRows restored;
  restored.revision = std::max(keys.newest(), file.compacted());
  restored.compacted = file.compacted();
  if (restored.revision > kCounterMax) {
    return base::fail(base::Code::damaged,
                      "the backup is at revision " + std::to_string(restored.revision) + ", too high to continue from");
  }
  if (revision_bump > 0) {
    if (restored.revision > kRevisionMax || revision_bump > static_cast<std::uint64_t>(kRevisionMax - restored.revision))
      return base::fail(base::Code::invalid, "--bump-revision " + std::to_string(revision_bump) + " exceeds the largest possible revision");
    restored.revision += static_cast<std::int64_t>(revision_bump);
    restored.compacted = restored.revision;
  }
  if (base::Status ended = keys.end_at(restored.revision); !ended) return base::fail(ended.error());
  restored.key_row_count = keys.count();
  const base::Result<std::size_t> missing = small.leases.write(keys.without_lease(), taker);
  if (!missing) return base::fail(missing.error());
  restored.missing_lease_count = *missing;
  if (base::Status written = small.auth.write(taker); !written) return base::fail(written.error());
  restored.user_count = small.auth.user_count();
  if (base::Status written = small.write_members(taker, cluster); !written) return base::fail(written.error());
  if (base::Status written = small.write_alarms(taker); !written) return base::fail(written.error());
  if (restored.compacted == 0) return restored;
  const sqlite::Row compaction = mvcc::make_compacted_row(mvcc::revision_from(restored.compacted));
  if (base::Status taken = taker.take(compaction.view()); !taken) return base::fail(taken.error());
  return restored;
}

}  // namespace etcd

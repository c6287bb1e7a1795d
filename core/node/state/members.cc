#include "core/node/state/members.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/node/group.h"
#include "core/node/level_list.h"
#include "core/node/version.h"

namespace node::inline lockstep_internal {

sqlite::Row Members::level_row(Level level) {
  ASSERT(level > Level::first);
  lockstep::FeatureLevel record;
  record.set_level(to_number(level));
  return {sqlite::Bucket::members, kLevelRow, 0, 0, record.SerializeAsString()};
}

void Members::on_row(const sqlite::RowView& row) {
  ASSERT(row.bucket == sqlite::Bucket::members);
  if (row.id == 0) {
    const bool is_set = cluster_version_.ParseFromArray(row.value.data(), static_cast<int>(row.value.size()));
    if (!is_set || !parse_version(cluster_version_.ver())) {
      status_ = base::fail(base::Code::damaged, "row 0 of the bucket `members` is not a valid cluster version");
    }
    cluster_version_hash_ = hash(row);
    return;
  }
  if (row.id == kLevelRow) return on_level_row(row);
  membershippb::Member member;
  const bool parsed = member.ParseFromArray(row.value.data(), static_cast<int>(row.value.size()));
  if (!parsed || member.id() == 0 || rows_.count(base::MemberId(member.id())) != 0) {
    status_ = base::fail(base::Code::damaged, "row " + std::to_string(row.id) + " of the bucket `members` is not a valid member");
    return;
  }
  const base::MemberId id(member.id());
  if (member.has_raft_attributes() || member.has_member_attributes()) {
    members_.emplace(id, std::move(member));
  } else {
    removed_.insert(id);
  }
  rows_.emplace(id, Stored{row.id, hash(row)});
  last_row_ = row.id;
}

void Members::on_level_row(const sqlite::RowView& row) {
  lockstep::FeatureLevel record;
  if (!record.ParseFromArray(row.value.data(), static_cast<int>(row.value.size())) || record.level() <= to_number(Level::first)) {
    status_ = base::fail(base::Code::damaged, "the feature level in the bucket `members` is not valid");
    return;
  }
  level_ = Level{record.level()};
  lineage_ = record.lineage();
  level_hash_ = hash(row);
  if (level_ <= kNewestLevel) return;
  status_ = base::fail(base::Code::invalid, "the cluster has feature level " + std::to_string(record.level()) + ", but this version supports levels only up to " +
                                                std::to_string(to_number(kNewestLevel)) + "; run the version that ran here before, or a later one");
}

void Members::publish(const membershippb::Member& member) {
  ASSERT(member.id() != 0);
  const base::MemberId id(member.id());
  if (is_removed(id)) return;
  const auto known = members_.find(id);
  if (known == members_.end()) {
    members_.emplace(id, member);
  } else {
    *known->second.mutable_member_attributes() = member.member_attributes();
  }
  write(id, members_.at(id));
}

void Members::follow(const raft::Configuration& configuration) {
  for (const raft::Member& one : configuration.members) {
    base::Result<membershippb::Member> context = context_of(one);
    if (!context || is_removed(one.id)) continue;
    membershippb::Member& member = members_[one.id];
    const std::string before = member.SerializeAsString();
    member.set_id(one.id.value());
    *member.mutable_raft_attributes() = std::move(*context->mutable_raft_attributes());
    if (member.SerializeAsString() != before) write(one.id, member);
  }
  for (auto member = members_.begin(); member != members_.end();) {
    if (configuration.find(member->first) != nullptr) {
      ++member;
      continue;
    }
    removed_.insert(member->first);
    membershippb::Member gone;
    gone.set_id(member->first.value());
    write(member->first, gone);
    member = members_.erase(member);
  }
}

void Members::write(base::MemberId id, const membershippb::Member& member) {
  const auto found = rows_.try_emplace(id);
  Stored& stored = found.first->second;
  const bool is_new = found.second;
  if (is_new) stored.row = ++last_row_;
  sqlite::Row row{sqlite::Bucket::members, stored.row, 0, 0, member.SerializeAsString()};
  const base::Hash128 replaced = stored.hash;
  stored.hash = hash(row);
  backend_.put(std::move(row), is_new ? nullptr : &replaced);
}

void Members::set_cluster_version(const membershippb::ClusterVersionSetRequest& request, const std::optional<Version>& downgrade_target) {
  const std::optional<Version> version = parse_version(request.ver());
  ASSERT(version.has_value());
  const std::optional<Version> before = parse_version(cluster_version_.ver());
  const bool counts = downgrade_target ? version == downgrade_target && version != before : !before || *version > *before;
  if (!counts) return;
  const base::Hash128 replaced = cluster_version_hash_;
  cluster_version_.set_ver(request.ver());
  sqlite::Row row{sqlite::Bucket::members, 0, 0, 0, cluster_version_.SerializeAsString()};
  cluster_version_hash_ = hash(row);
  backend_.put(std::move(row), before ? &replaced : nullptr);
}

void Members::raise_level(Level level) {
  ASSERT(level <= kNewestLevel);
  if (level <= level_) return;
  const bool is_stored = level_ > Level::first;
  level_ = level;
  allow_formats();
  write_level_row(is_stored);
}

void Members::allow_formats() {
  if (level_ >= Level::release_0_3) backend_.use_volumes();
  if (level_ >= Level::release_0_6) backend_.use_packs();
}

void Members::set_lineage(const lockstep::Lineage& lineage) {
  if (lineage.id() == 0 || lineage.previous() != lineage_.id()) return;
  lineage_ = lineage;
  lineage_.DiscardUnknownFields();
  write_level_row(true);
}

bool Members::is_founded() const {
  return std::ranges::any_of(members_, [](const auto& one) { return one.second.has_member_attributes(); });
}

bool Members::is_published(base::MemberId member) const {
  const auto found = members_.find(member);
  return found != members_.end() && found->second.has_member_attributes();
}

void Members::write_level_row(bool is_stored) {
  const base::Hash128 replaced = level_hash_;
  lockstep::FeatureLevel record;
  record.set_level(to_number(level_));
  if (lineage_.id() != 0) *record.mutable_lineage() = lineage_;
  sqlite::Row row{sqlite::Bucket::members, kLevelRow, 0, 0, record.SerializeAsString()};
  level_hash_ = hash(row);
  backend_.put(std::move(row), is_stored ? &replaced : nullptr);
}

}  // namespace node

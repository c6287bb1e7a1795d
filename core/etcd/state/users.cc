#include "core/etcd/state/users.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "core/base/assert.h"
#include "core/node/parse.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

// --- from the store -------------------------------------------------------------------------------------

void Users::on_row(const sqlite::RowView& row) {
  ASSERT(row.bucket == sqlite::Bucket::auth);
  lockstep::records::AuthRecord record;
  if (!node::parse(record, row.value) || row.id == 0) {
    is_damaged_ = true;
    return;
  }
  rows_.insert(row.id);
  load(record, {row.id, hash(row)});
}

// A role's row may come after its permissions, because free row IDs are reused.
void Users::load(const lockstep::records::AuthRecord& record, const AuthRow& row) {
  switch (record.record_case()) {
    case lockstep::records::AuthRecord::kSettings:
      is_damaged_ |= settings_.id != 0 || record.settings().revision() == 0;
      settings_ = row;
      is_enabled_ = record.settings().enabled();
      revision_ = record.settings().revision();
      return;
    case lockstep::records::AuthRecord::kUser: {
      const authpb::User& stored = record.user();
      User user{stored.password(), stored.options().no_password(), {stored.roles().begin(), stored.roles().end()}, row};
      is_damaged_ |= !users_.emplace(stored.name(), std::move(user)).second;
      return;
    }
    case lockstep::records::AuthRecord::kRole: {
      Role& role = roles_[record.role()];
      is_damaged_ |= role.row.id != 0;
      role.row = row;
      return;
    }
    case lockstep::records::AuthRecord::kPermission: {
      const authpb::Permission& stored = record.permission().permission();
      roles_[record.permission().role()].permissions.emplace(std::pair(stored.key(), row.id),
                                                             GrantedRange{stored.range_end(), stored.permtype(), row.hash});
      return;
    }
    case lockstep::records::AuthRecord::RECORD_NOT_SET: is_damaged_ = true; return;
  }
}

base::Status Users::loaded() const {
  const auto is_nameless = [](const auto& role) { return role.second.row.id == 0; };
  const bool is_whole = !is_damaged_ && std::none_of(roles_.begin(), roles_.end(), is_nameless) && (rows_.empty() || settings_.id != 0);
  if (is_whole) return {};
  return base::fail(base::Code::damaged, "the bucket `auth` holds an invalid user, role or permission");
}

// --- lookups --------------------------------------------------------------------------------------------

const User* Users::find_user(std::string_view name) const {
  const auto found = users_.find(name);
  return found == users_.end() ? nullptr : &found->second;
}

const Role* Users::find_role(std::string_view name) const {
  const auto found = roles_.find(name);
  return found == roles_.end() ? nullptr : &found->second;
}

const UserRanges& Users::ranges_of(const RoleNames& roles) const {
  if (ranges_revision_ != revision_) ranges_.clear();
  ranges_revision_ = revision_;
  if (const auto known = ranges_.find(roles); known != ranges_.end()) return known->second;
  UserRanges& ranges = ranges_[roles];
  using Granted = std::pair<std::string_view, const GrantedRange*>;
  std::vector<Granted> granted;
  for (const std::string& role_name : roles) {
    const Role* const role = find_role(role_name);
    if (role == nullptr) continue;  // the role `root` can be granted without existing
    const auto middle = static_cast<std::ptrdiff_t>(granted.size());
    for (const auto& [place, permission] : role->permissions) granted.emplace_back(place.first, &permission);
    std::inplace_merge(granted.begin(), granted.begin() + middle, granted.end(),
                       [](const Granted& left, const Granted& right) { return left.first < right.first; });
  }
  backend_.budget().pay(io::Work::key_seen, granted.size());
  for (const auto& [key, permission] : granted) {
    if (permission->type != authpb::Permission::WRITE) ranges.readable.add(key, permission->end);
    if (permission->type != authpb::Permission::READ) ranges.writable.add(key, permission->end);
  }
  return ranges;
}

// --- rows -----------------------------------------------------------------------------------------------

// The highest existing row ID plus 1. A counter would not do, because a restarted member knows only the rows.
std::uint64_t Users::new_row() {
  const std::uint64_t id = rows_.empty() ? 1 : *rows_.rbegin() + 1;
  rows_.insert(id);
  return id;
}

base::Hash128 Users::write(std::uint64_t id, const lockstep::records::AuthRecord& record, const base::Hash128* replaced) {
  sqlite::Row row{sqlite::Bucket::auth, id, 0, 0, record.SerializeAsString()};
  const base::Hash128 written = hash(row);
  backend_.put(std::move(row), replaced);
  return written;
}

void Users::erase(const AuthRow& row) {
  backend_.erase(sqlite::Bucket::auth, row.id, row.hash);
  rows_.erase(row.id);
}

void Users::write_user(const std::string& name, User& user, const base::Hash128* replaced) {
  lockstep::records::AuthRecord record;
  authpb::User& stored = *record.mutable_user();
  stored.set_name(name);
  stored.set_password(user.password);
  if (user.has_no_password) stored.mutable_options()->set_no_password(true);
  for (const std::string& role : user.roles) stored.add_roles(role);
  user.row.hash = write(user.row.id, record, replaced);
}

void Users::write_settings() {
  lockstep::records::AuthRecord record;
  record.mutable_settings()->set_enabled(is_enabled_);
  record.mutable_settings()->set_revision(revision_);
  const bool is_new = settings_.id == 0;
  if (is_new) settings_.id = new_row();
  const base::Hash128 replaced = settings_.hash;
  settings_.hash = write(settings_.id, record, is_new ? nullptr : &replaced);
}

void Users::raise_revision() {
  ++revision_;
  write_settings();
}

// --- changes --------------------------------------------------------------------------------------------

void Users::enable() {
  is_enabled_ = true;
  write_settings();
}

void Users::disable() {
  is_enabled_ = false;
  raise_revision();
  if (listener_ != nullptr) listener_->on_all_tokens_void();
}

std::vector<AuthRow> Users::all_rows() const {
  std::vector<AuthRow> rows;
  if (settings_.id != 0) rows.push_back(settings_);
  for (const auto& [name, user] : users_) rows.push_back(user.row);
  for (const auto& [name, role] : roles_) {
    rows.push_back(role.row);
    for (const auto& [place, permission] : role.permissions) rows.push_back({place.second, permission.hash});
  }
  return rows;
}

void Users::exchange_with(Users& other) {
  std::swap(is_enabled_, other.is_enabled_);
  std::swap(revision_, other.revision_);
  std::swap(settings_, other.settings_);
  users_.swap(other.users_);
  roles_.swap(other.roles_);
  rows_.swap(other.rows_);
  ranges_.swap(other.ranges_);
  if (listener_ != nullptr) listener_->on_all_tokens_void();
}

void Users::void_tokens_of(const std::string& user) {
  if (listener_ != nullptr) listener_->on_tokens_void(user);
}

void Users::notify_login(const std::string& user, const std::string& token) const {
  if (listener_ != nullptr) listener_->on_login(user, token);
}

void Users::put_user(const std::string& name, User user) {
  const auto known = users_.find(name);
  if (known == users_.end()) {
    user.row.id = new_row();
    write_user(name, user, nullptr);
    users_.emplace(name, std::move(user));
  } else {
    user.row = known->second.row;
    const base::Hash128 replaced = user.row.hash;
    write_user(name, user, &replaced);
    known->second = std::move(user);
  }
  raise_revision();
}

void Users::erase_user(const std::string& name) {
  const auto known = users_.find(name);
  ASSERT(known != users_.end());
  erase(known->second.row);
  users_.erase(known);
  raise_revision();
  void_tokens_of(name);
}

void Users::add_role(const std::string& name) {
  ASSERT(roles_.count(name) == 0);
  lockstep::records::AuthRecord record;
  record.set_role(name);
  Role role;
  role.row.id = new_row();
  role.row.hash = write(role.row.id, record, nullptr);
  roles_.emplace(name, std::move(role));
  raise_revision();
}

void Users::begin_erasing(std::string_view name) {
  ASSERT(erased_rows_.empty() && changed_users_.empty());
  const auto known = roles_.find(name);
  ASSERT(known != roles_.end());
  erased_role_ = name;
  for (const auto& [place, permission] : known->second.permissions) erased_rows_.push_back({place.second, permission.hash});
  erased_rows_.push_back(known->second.row);
  for (const auto& [user_name, user] : users_) {
    if (user.roles.count(name) > 0) changed_users_.push_back(user_name);
  }
}

bool Users::erase_some(const io::Slice& slice) {
  for (; !erased_rows_.empty(); erased_rows_.pop_back()) {
    if (slice.is_over()) return false;
    backend_.budget().pay(io::Work::row_added);
    erase(erased_rows_.back());
  }
  for (; !changed_users_.empty(); changed_users_.pop_back()) {
    if (slice.is_over()) return false;
    backend_.budget().pay(io::Work::row_added);
    User& user = users_.find(changed_users_.back())->second;
    User changed = user;
    changed.roles.erase(erased_role_);
    const base::Hash128 replaced = user.row.hash;
    write_user(changed_users_.back(), changed, &replaced);
    user.row = changed.row;
  }
  return true;
}

void Users::end_erasing() {
  for (auto& [user_name, user] : users_) user.roles.erase(erased_role_);
  roles_.erase(erased_role_);
  raise_revision();
}

void Users::put_permission(std::string_view role_name, const authpb::Permission& permission) {
  const auto role = roles_.find(role_name);
  ASSERT(role != roles_.end());
  std::map<std::pair<std::string, std::uint64_t>, GrantedRange>& all = role->second.permissions;
  auto known = all.lower_bound({permission.key(), 0});
  while (known != all.end() && known->first.first == permission.key() && known->second.end != permission.range_end()) ++known;
  const bool is_known = known != all.end() && known->first.first == permission.key();
  const std::uint64_t id = is_known ? known->first.second : new_row();
  lockstep::records::AuthRecord record;
  record.mutable_permission()->set_role(role->first);
  *record.mutable_permission()->mutable_permission() = permission;
  const base::Hash128 replaced = is_known ? known->second.hash : base::Hash128();
  const base::Hash128 written = write(id, record, is_known ? &replaced : nullptr);
  all.insert_or_assign({permission.key(), id}, GrantedRange{permission.range_end(), permission.permtype(), written});
  raise_revision();
}

bool Users::erase_permission(std::string_view role_name, std::string_view key, std::string_view end) {
  const auto role = roles_.find(role_name);
  ASSERT(role != roles_.end());
  std::map<std::pair<std::string, std::uint64_t>, GrantedRange>& all = role->second.permissions;
  for (auto one = all.lower_bound({std::string(key), 0}); one != all.end() && one->first.first == key; ++one) {
    if (one->second.end != end) continue;
    erase({one->first.second, one->second.hash});
    all.erase(one);
    raise_revision();
    return true;
  }
  return false;
}

}  // namespace etcd

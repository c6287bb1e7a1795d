#include "core/etcd/restore/auth_rows.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "core/api/auth_record.pb.h"
#include "core/base/proto_wire.h"
#include "core/base/text.h"
#include "core/base/utf8.h"
#include "core/base/varint.h"
#include "core/etcd/restore/revision_key.h"

namespace etcd::inline lockstep_internal {

namespace {

// A permission can take two bytes in the file and a hundred in memory, here and in each member.
constexpr std::uint64_t kAuthFieldsMax = 4'000'000;

std::unexpected<base::Error> no_auth(const std::string& what) { return base::fail(base::Code::damaged, "the backup has " + what); }

}  // namespace

base::Status AuthRows::read(const BackupFile& file) {
  if (base::Status read = file.visit("auth", std::bind_front(&AuthRows::add_setting, this)); !read) return read;
  if (base::Status read = file.visit("authRoles", std::bind_front(&AuthRows::add_role, this)); !read) return read;
  return file.visit("authUsers", std::bind_front(&AuthRows::add_user, this));
}

base::Status AuthRows::add_setting(std::string_view key, std::string_view value) {
  if (key == "authEnabled") is_enabled_ = value == std::string_view("\1", 1);
  if (key != "authRevision") return {};
  if (value.size() != 8) return no_auth("a malformed auth revision");
  revision_ = std::max<std::uint64_t>(read_big_endian(value), 1);
  if (revision_ > std::uint64_t{kCounterMax}) return no_auth("an auth revision that is too high to continue from");
  return {};
}

// Runs before protobuf allocates anything for the record.
base::Status AuthRows::check_record(std::string_view kind, std::string_view name, std::string_view value) {
  const auto what = [&] { return "a " + std::string(kind) + " \"" + base::escaped(name.substr(0, 100)) + "\""; };
  // Responses have names as protobuf strings, so no client could list the users or roles.
  if (!base::is_utf8(name)) {
    return base::fail(base::Code::invalid,
                      "the backup has " + what() + " whose name is not UTF-8; delete it with etcd, and save a new backup");
  }
  while (!value.empty()) {
    const std::optional<std::uint64_t> tag = base::take_varint(value);
    const bool is_field = tag && ((*tag & 7U) == base::wire::kBytes ? base::wire::take_bytes(value).has_value()
                                                                    : (*tag & 7U) == base::wire::kVarint && base::take_varint(value));
    if (!is_field) return no_auth(what() + " that cannot be read");
    if (++field_count_ > kAuthFieldsMax) {
      return base::fail(base::Code::invalid, "the backup has too many users, roles and permissions: the limit is " +
                                                 std::to_string(kAuthFieldsMax) + " fields in all");
    }
  }
  return {};
}

base::Status AuthRows::add_role(std::string_view name, std::string_view value) {
  if (base::Status checked = check_record("role", name, value); !checked) return checked;
  authpb::Role role;
  if (!role.ParseFromArray(value.data(), static_cast<int>(value.size())) || role.name() != name)
    return no_auth("a role that cannot be read");
  roles_.push_back(std::move(role));
  return {};
}

base::Status AuthRows::add_user(std::string_view name, std::string_view value) {
  if (base::Status checked = check_record("user", name, value); !checked) return checked;
  authpb::User user;
  if (!user.ParseFromArray(value.data(), static_cast<int>(value.size())) || user.name() != name)
    return no_auth("a user that cannot be read");
  users_.push_back(std::move(user));
  return {};
}

// Writes the rows in the form that state/users.cc uses. Permissions for the same key keep etcd's order.
base::Status AuthRows::write(node::RowConsumer& taker) const {
  if (is_empty()) return {};
  std::uint64_t row = 0;
  const auto take = [&](const lockstep::records::AuthRecord& record) {
    const std::string value = record.SerializeAsString();
    return taker.take({sqlite::Bucket::auth, ++row, 0, 0, value});
  };
  lockstep::records::AuthRecord settings;
  settings.mutable_settings()->set_enabled(is_enabled_);
  settings.mutable_settings()->set_revision(revision_);
  if (base::Status taken = take(settings); !taken) return taken;
  for (const authpb::Role& role : roles_) {
    lockstep::records::AuthRecord record;
    record.set_role(role.name());
    if (base::Status taken = take(record); !taken) return taken;
    for (const authpb::Permission& permission : role.keypermission()) {
      lockstep::records::AuthRecord granted;
      granted.mutable_permission()->set_role(role.name());
      authpb::Permission& stored = *granted.mutable_permission()->mutable_permission();
      stored.set_permtype(permission.permtype());
      stored.set_key(permission.key());
      stored.set_range_end(permission.range_end());
      if (base::Status taken = take(granted); !taken) return taken;
    }
  }
  for (const authpb::User& user : users_) {
    lockstep::records::AuthRecord record;
    authpb::User& stored = *record.mutable_user();
    stored.set_name(user.name());
    stored.set_password(user.password());
    if (user.options().no_password()) stored.mutable_options()->set_no_password(true);
    const std::set<std::string> roles(user.roles().begin(), user.roles().end());
    for (const std::string& role : roles) stored.add_roles(role);
    if (base::Status taken = take(record); !taken) return taken;
  }
  return {};
}

}  // namespace etcd

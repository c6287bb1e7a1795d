#include "sim/etcd/model/user_model.h"

#include <doctest/doctest.h>

#include "core/api/auth.pb.h"
#include "sim/etcd/model/user_log.h"

namespace sim::etcd {
namespace {

using ::etcd::Author;
using ::etcd::CommandKind;
using ::etcd::ErrorId;

// Applies Auth commands to a UserLog, one entry at a time.
struct UserFixture {
  template <typename Request>
  ModelNo add(CommandKind kind, const Request& request, const Author& author = {}) {
    const std::string bytes = request.SerializeAsString();
    bool is_read = true;
    const ModelNo no = log.replay({kind, bytes, author}, index = base::LogIndex(index.value() + 1), model, is_read);
    CHECK(is_read);
    return no;
  }
  ModelNo add_user(const std::string& name) {
    etcdserverpb::AuthUserAddRequest request;
    request.set_name(name);
    return add(CommandKind::user_add, request);
  }
  ModelNo grant(const std::string& user, const std::string& role) {
    etcdserverpb::AuthUserGrantRoleRequest request;
    request.set_user(user);
    request.set_role(role);
    return add(CommandKind::user_grant_role, request);
  }
  ModelNo add_role(const std::string& name) {
    etcdserverpb::AuthRoleAddRequest request;
    request.set_name(name);
    return add(CommandKind::role_add, request);
  }
  ModelNo permit(const std::string& role, authpb::Permission::Type type, const std::string& key, const std::string& end) {
    etcdserverpb::AuthRoleGrantPermissionRequest request;
    request.set_name(role);
    request.mutable_perm()->set_permtype(type);
    request.mutable_perm()->set_key(key);
    request.mutable_perm()->set_range_end(end);
    return add(CommandKind::role_grant_permission, request);
  }
  ModelNo enable() { return add(CommandKind::auth_enable, etcdserverpb::AuthEnableRequest()); }
  Author known(const std::string& name) const { return {{name, log.newest().revision()}, false}; }
  ModelNo reads(const std::string& key, const std::string& end) const {
    return log.newest().on_keys(known("alice"), UserModel::Way::read, key, end);
  }

  Model model;
  UserLog log;
  base::LogIndex index;
};

}  // namespace

TEST_CASE("nothing is refused before authentication is enabled, which needs root") {
  UserFixture story;
  CHECK(story.enable() == ErrorId::root_user_not_exist);
  CHECK_FALSE(story.add_user("root"));
  CHECK(story.enable() == ErrorId::root_role_not_exist);
  CHECK_FALSE(story.grant("root", "root"));
  CHECK_FALSE(story.log.newest().on_keys({}, UserModel::Way::write, "a", ""));
  CHECK_FALSE(story.enable());
  CHECK(story.log.newest().on_keys({}, UserModel::Way::write, "a", "") == ErrorId::user_empty);
  CHECK_FALSE(story.log.newest().on_keys(story.known("root"), UserModel::Way::write, "a", ""));
  CHECK(story.add_user("alice") == ErrorId::user_empty);  // the request is anonymous
}

TEST_CASE("adjacent ranges together permit a range that spans both, and a single key permits only itself") {
  UserFixture story;
  story.add_user("root");
  story.grant("root", "root");
  story.add_user("alice");
  story.add_role("one");
  story.add_role("other");
  story.grant("alice", "one");
  story.grant("alice", "other");
  story.permit("one", authpb::Permission::READ, "b", "d");
  story.permit("other", authpb::Permission::READWRITE, "d", "f");
  story.permit("other", authpb::Permission::WRITE, "f", "h");
  story.permit("one", authpb::Permission::READ, "x", "");
  story.enable();
  CHECK_FALSE(story.reads("b", "f"));
  CHECK_FALSE(story.reads("x", ""));
  CHECK(story.reads("a", "c") == ErrorId::permission_denied);
  CHECK(story.reads("b", "g") == ErrorId::permission_denied);
  CHECK(story.reads("x", std::string("\0", 1)) == ErrorId::permission_denied);
  CHECK(story.log.newest().on_keys({{"alice", 1}, false}, UserModel::Way::read, "b", "") == ErrorId::auth_old_revision);
}

TEST_CASE("a token is valid until its user's password changes, the user is deleted, or authentication is disabled") {
  UserFixture story;
  story.add_user("root");
  story.grant("root", "root");
  story.add_user("alice");
  story.add_user("bob");
  story.enable();
  const base::LogIndex login = story.index;
  CHECK(story.log.is_good("alice", login, login));
  etcdserverpb::AuthUserChangePasswordRequest change;
  change.set_name("alice");
  CHECK_FALSE(story.add(CommandKind::user_change_password, change, story.known("root")));
  CHECK(story.log.is_good("alice", login, login));
  CHECK_FALSE(story.log.is_good("alice", login, story.index));
  CHECK(story.log.is_good("bob", login, story.index));
  CHECK_FALSE(story.add(CommandKind::auth_disable, etcdserverpb::AuthDisableRequest(), story.known("root")));
  CHECK_FALSE(story.log.is_good("bob", login, story.index));
}

}  // namespace sim::etcd

#include "sim/etcd/text/command_text.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"

namespace sim::etcd {

namespace {

std::string words(::etcd::CommandKind kind, const google::protobuf::MessageLite& message, const std::vector<std::string>& keys = {}) {
  const std::string bytes = ::etcd::encode_command(kind, message);
  return command_words(*::etcd::decode_command(bytes), keys);
}

}  // namespace

TEST_CASE("the description of a command names its effect and omits passwords") {
  using ::etcd::CommandKind;
  etcdserverpb::PutRequest put;
  put.set_key("k1");
  put.set_value("7");
  CHECK_EQ(words(CommandKind::put, put), "put k1 \"7\"");
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(12);
  CHECK_EQ(words(CommandKind::lease_revoke, revoke), "revoke lease 12, which has no attached keys");
  CHECK_EQ(words(CommandKind::lease_revoke, revoke, {"a", "b"}), "revoke lease 12, which must delete a, b and no other key");
  etcdserverpb::AuthUserChangePasswordRequest change;
  change.set_name("ann");
  change.set_hashedpassword("$2a$04$secret");
  CHECK_EQ(words(CommandKind::user_change_password, change), "change the password of user ann, which invalidates its tokens");
  etcdserverpb::AuthRoleGrantPermissionRequest grant;
  grant.set_name("r0");
  grant.mutable_perm()->set_permtype(authpb::Permission::WRITE);
  grant.mutable_perm()->set_key("a");
  grant.mutable_perm()->set_range_end("c");
  CHECK_EQ(words(CommandKind::role_grant_permission, grant), "allow role r0 to write a..c");
}

TEST_CASE("a malformed command has an empty description") { CHECK_EQ(command_words({::etcd::CommandKind::user_add, "\xff\xff"}, {}), ""); }

}  // namespace sim::etcd

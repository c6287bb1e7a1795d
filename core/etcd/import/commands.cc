#include "core/etcd/import/commands.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/etcd_files.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/base/codec.h"
#include "core/etcd/auth/passwords.h"
#include "core/etcd/command.h"
#include "core/etcd/state/apply_command.h"
#include "core/etcd/state/users.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "core/node/version.h"
#include "core/replica/command.h"
#include "core/rpc/base64.h"

namespace etcd::inline lockstep_internal {

namespace {

// The fields of etcd's InternalRaftRequest.
constexpr std::array<std::pair<int, CommandKind>, 19> kCommandFields = {{
    {4, CommandKind::put},
    {5, CommandKind::delete_range},
    {6, CommandKind::txn},
    {7, CommandKind::compact},
    {8, CommandKind::lease_grant},
    {9, CommandKind::lease_revoke},
    {10, CommandKind::alarm},
    {11, CommandKind::lease_checkpoint},
    {1000, CommandKind::auth_enable},
    {1011, CommandKind::auth_disable},
    {1100, CommandKind::user_add},
    {1101, CommandKind::user_delete},
    {1103, CommandKind::user_change_password},
    {1104, CommandKind::user_grant_role},
    {1105, CommandKind::user_revoke_role},
    {1200, CommandKind::role_add},
    {1201, CommandKind::role_delete},
    {1203, CommandKind::role_grant_permission},
    {1204, CommandKind::role_revoke_permission},
}};
// The request's ID, reads, logins, and what the members set again by themselves: their attributes and the cluster version.
constexpr std::array kIgnoredFields = {1, 3, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302, 9900};

// Whether the request meets a permission check that some releases before etcd 3.7 lack (behaviour reference §6.6). Those checks are all
// within transactions: etcd 3.4 already checks a Put and a LeaseRevoke as 3.7 does.
bool has_newer_check(const EtcdRequest& request) {
  etcdserverpb::TxnRequest txn;
  if (request.kind != CommandKind::txn || !node::parse(txn, request.message)) return false;
  const auto is_checked = [](const etcdserverpb::RequestOp& one) {
    return one.has_request_txn() || one.request_put().lease() != 0 || one.request_put().prev_kv();
  };
  return std::any_of(txn.success().begin(), txn.success().end(), is_checked) ||
         std::any_of(txn.failure().begin(), txn.failure().end(), is_checked);
}

class Translator {
 public:
  Translator(const ServerConfig& config, io::Random& random) : config_(config), random_(random) {}

  base::Status read(const BackupFile& database) {
    base::Status read = database.visit("auth", [this](std::string_view key, std::string_view value) -> base::Status {
      may_check_permissions_ |= key == "authEnabled" && value == "\1";
      return {};
    });
    if (!read) return read;
    return database.visit("cluster", [this](std::string_view key, std::string_view value) -> base::Status {
      has_our_checks_ |= key == "clusterVersion" && value == node::kClusterVersion;
      return {};
    });
  }

  // The error continues a sentence about the entry.
  base::Status add(const EtcdEntry& entry) {
    const base::Result<std::optional<EtcdRequest>> request = parse_request(entry);
    if (!request) return base::fail(request.error());
    return *request ? add(entry.id.index, **request) : base::Status();
  }

  std::vector<std::string> records;

 private:
  base::Status add(base::LogIndex index, const EtcdRequest& request) {
    may_check_permissions_ |= request.kind == CommandKind::auth_enable;
    if (may_check_permissions_ && !has_our_checks_ && request.user != kRoot && has_newer_check(request))
      return base::fail(base::Code::invalid, "needs a permission check that differs between etcd releases");
    const std::optional<std::string> command = command_of(index, request.kind, request.message);
    if (!command || !is_applicable(*command, node::kNewestLevel, config_.tuning.limits))
      return base::fail(base::Code::invalid, "has a request that this server cannot apply");
    constexpr std::uint64_t kRequestId = 1;  // no client waits
    records.push_back(replica::encode_command({kRequestId, request.user, request.auth_revision}, *command));
    return {};
  }

  // Does what etcd does when it applies the entry, and our members do before they propose it.
  std::optional<std::string> command_of(base::LogIndex index, CommandKind kind, const std::string& message) {
    if (kind == CommandKind::user_add) return with_hashed_password<etcdserverpb::AuthUserAddRequest>(index, kind, message);
    if (kind == CommandKind::user_change_password)
      return with_hashed_password<etcdserverpb::AuthUserChangePasswordRequest>(index, kind, message);
    if (etcdserverpb::LeaseGrantRequest grant; kind == CommandKind::lease_grant && node::parse(grant, message)) {
      grant.set_ttl(std::max(grant.ttl(), config_.lease_ttl_min()));
      grant.DiscardUnknownFields();
      return encode_command(kind, grant);
    }
    return static_cast<char>(kind) + message;
  }

  // etcd 3.4 logs the password itself.
  template <typename Request>
  std::optional<std::string> with_hashed_password(base::LogIndex index, CommandKind kind, const std::string& message) {
    Request request;
    if (!node::parse(request, message)) return std::nullopt;
    if (!request.password().empty() && request.hashedpassword().empty()) {
      if (refused_password(request.password())) return std::nullopt;
      std::string salt;
      base::ByteWriter writer(salt);
      while (salt.size() < kPasswordSaltBytes) writer.u64(random_.draw("import-salt", {index.value(), salt.size()}));
      request.set_hashedpassword(rpc::base64_encode(hash_password(request.password(), config_.auth.bcrypt_cost, salt)));
    }
    request.clear_password();
    request.DiscardUnknownFields();
    return encode_command(kind, request);
  }

  const ServerConfig& config_;
  io::Random& random_;
  bool may_check_permissions_ = false;  // authentication is enabled, or an earlier entry may have enabled it
  bool has_our_checks_ = false;
};

}  // namespace

base::Result<std::optional<EtcdRequest>> parse_request(const EtcdEntry& entry) {
  lockstep::etcd_files::Request request;
  if (!node::parse(request, entry.data)) return base::fail(base::Code::damaged, "is not a request");
  if (request.has_v2()) return std::nullopt;
  const google::protobuf::UnknownFieldSet& fields = request.unknown_fields();
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (std::find(kIgnoredFields.begin(), kIgnoredFields.end(), field.number()) != kIgnoredFields.end()) continue;
    const auto is_field = [&field](const auto& one) { return one.first == field.number(); };
    const auto* const known = std::find_if(kCommandFields.begin(), kCommandFields.end(), is_field);
    if (known == kCommandFields.end() || field.type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED)
      return base::fail(base::Code::invalid, "has an operation that this version does not know");
    return EtcdRequest{known->second, std::string(field.length_delimited()), request.header().user(), request.header().auth_revision()};
  }
  return std::nullopt;
}

base::Result<std::vector<std::string>> translate_entries(const std::vector<EtcdEntry>& entries, const BackupFile& database,
                                                         const ServerConfig& config, io::Random& random) {
  Translator translator(config, random);
  if (base::Status read = translator.read(database); !read) return base::fail(read.error());
  for (const EtcdEntry& entry : entries) {
    if (const base::Status added = translator.add(entry); !added) {
      // etcd 3.4 advances the applied index in its database only when a key changes, so a restart alone does not help.
      return base::fail(added.error().code, "entry " + base::to_text(entry.id.index) + " is only in etcd's WAL, and " +
                                                added.error().detail +
                                                "; stop the clients, start etcd on all members, write any key with `etcdctl put`, and "
                                                "stop etcd with SIGTERM");
    }
  }
  return std::move(translator.records);
}

}  // namespace etcd

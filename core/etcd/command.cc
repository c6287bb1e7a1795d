#include "core/etcd/command.h"

#include <google/protobuf/unknown_field_set.h>

#include "core/api/membership.pb.h"
#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/etcd/parse.h"

namespace etcd {

std::string encode_command(CommandKind kind, const google::protobuf::MessageLite& message) {
  std::string bytes;
  bytes.reserve(1 + message.ByteSizeLong());
  bytes.push_back(static_cast<char>(kind));
  ASSERT(message.AppendToString(&bytes));
  if (kind != CommandKind::publish_member) return bytes;
  return bytes.front() + with_valid_utf8(*membershippb::Member::descriptor(), std::string_view(bytes).substr(1));
}

std::string with_valid_utf8(const google::protobuf::Descriptor& type, std::string_view message) {
  using google::protobuf::FieldDescriptor;
  google::protobuf::UnknownFieldSet fields;
  if (!parse(fields, message)) return std::string(message);
  for (int i = 0; i < fields.field_count(); ++i) {
    google::protobuf::UnknownField& field = *fields.mutable_field(i);
    const FieldDescriptor* const known = type.FindFieldByNumber(field.number());
    if (known == nullptr || field.type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) continue;
    std::string& value = *field.mutable_length_delimited();
    if (known->type() == FieldDescriptor::TYPE_STRING) value = base::to_valid_utf8(value);
    if (known->type() == FieldDescriptor::TYPE_MESSAGE) value = with_valid_utf8(*known->message_type(), value);
  }
  std::string repaired;
  fields.SerializeToString(&repaired);
  return repaired;
}

namespace {

// nullopt: this version knows no such kind.
std::optional<Level> find_level(CommandKind kind) {
  switch (kind) {
    case CommandKind::put:
    case CommandKind::delete_range:
    case CommandKind::publish_member:
    case CommandKind::txn:
    case CommandKind::compact:
    case CommandKind::set_cluster_version:
    case CommandKind::lease_grant:
    case CommandKind::lease_revoke:
    case CommandKind::lease_checkpoint: return Level::first;
    case CommandKind::raise_level:
    case CommandKind::alarm: return Level::alarms;
    case CommandKind::auth_enable:
    case CommandKind::auth_disable:
    case CommandKind::user_add:
    case CommandKind::user_delete:
    case CommandKind::user_change_password:
    case CommandKind::user_grant_role:
    case CommandKind::user_revoke_role:
    case CommandKind::role_add:
    case CommandKind::role_delete:
    case CommandKind::role_grant_permission:
    case CommandKind::role_revoke_permission:
    case CommandKind::login: return Level::users;
    case CommandKind::downgrade: return Level::downgrades;
  }
  return std::nullopt;
}

}  // namespace

std::optional<CommandView> decode_command(std::string_view bytes) {
  if (bytes.empty()) return std::nullopt;
  const auto kind = static_cast<CommandKind>(bytes.front());
  return find_level(kind) ? std::optional(CommandView{kind, bytes.substr(1)}) : std::nullopt;
}

Level level_of(CommandKind kind) { return find_level(kind).value_or(Level::first); }

}  // namespace etcd

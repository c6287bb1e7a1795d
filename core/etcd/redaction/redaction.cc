#include "core/etcd/redaction/redaction.h"

#include "core/etcd/redaction/json.h"
#include "core/etcd/redaction/packets.h"
#include "core/peer/hello.h"

namespace etcd::redaction::inline lockstep_internal {

namespace {

enum class BodyKind : std::uint8_t { json, harmless, messages, packets };  // the first is the default

node::redaction::Body body_with(BodyKind kind, Schema schema = Schema::none) {
  return {static_cast<std::uint8_t>(kind), static_cast<std::uint8_t>(schema)};
}

struct RedactedMethod {
  std::string_view path;
  Schema schema;
  bool has_secret;
};

constexpr RedactedMethod kRedactedMethods[] = {
    {"/etcdserverpb.Auth/Authenticate", Schema::authenticate, true},
    {"/etcdserverpb.Auth/UserAdd", Schema::user_add, true},
    {"/etcdserverpb.Auth/UserChangePassword", Schema::change_password, true},
    {"/etcdserverpb.KV/Put", Schema::put, false},
    {"/etcdserverpb.KV/Txn", Schema::txn, false},
    {"/v3electionpb.Election/Campaign", Schema::campaign, false},
    {"/v3electionpb.Election/Proclaim", Schema::proclaim, false},
};

}  // namespace

node::redaction::Body Redaction::body_of(std::string_view path) const {
  for (const RedactedMethod& method : kRedactedMethods) {
    if (path == method.path && (method.has_secret || placeholder_.redacts_values())) return body_with(BodyKind::messages, method.schema);
  }
  for (const peer::Lane lane : {peer::Lane::appends, peer::Lane::snapshots}) {
    if (path == peer::path_of(lane)) return body_with(BodyKind::packets);
  }
  for (const std::string_view package : {"/etcdserverpb.", "/lockstep.", "/v3lockpb.", "/v3electionpb.", "/grpc."}) {
    if (path.starts_with(package)) return body_with(BodyKind::harmless);
  }
  return body_with(BodyKind::json);
}

std::unique_ptr<io::Redactor> Redaction::open_body(node::redaction::Body body) {
  switch (BodyKind{body.kind}) {
    case BodyKind::json: return std::make_unique<JsonRedactor>(placeholder_);
    case BodyKind::messages: return grpc_redactor(placeholder_, std::make_unique<FieldRedactor>(placeholder_, Schema{body.schema}));
    case BodyKind::packets: return grpc_redactor(placeholder_, std::make_unique<PacketRedactor>(placeholder_));
    case BodyKind::harmless: break;
  }
  return nullptr;
}

}  // namespace etcd::redaction

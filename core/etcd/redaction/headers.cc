#include "core/etcd/redaction/headers.h"

#include "core/peer/hello.h"

namespace etcd::redaction {

namespace {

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

Body body_of(std::string_view path, const Placeholder& placeholder) {
  for (const RedactedMethod& method : kRedactedMethods) {
    if (path == method.path && (method.has_secret || placeholder.redacts_values())) return {Body::Kind::messages, method.schema};
  }
  for (const peer::Lane lane : {peer::Lane::appends, peer::Lane::snapshots}) {
    if (path == peer::path_of(lane)) return {Body::Kind::packets};
  }
  for (const std::string_view package : {"/etcdserverpb.", "/lockstep.", "/v3lockpb.", "/v3electionpb.", "/grpc."}) {
    if (path.starts_with(package)) return {Body::Kind::harmless};
  }
  return {};
}

}  // namespace etcd::redaction

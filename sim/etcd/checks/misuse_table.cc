#include "sim/etcd/checks/misuse_table.h"

#include "core/api/cluster.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/maintenance.pb.h"
#include "sim/etcd/text/message_bytes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using Code = rpc::StatusCode;

constexpr std::string_view kRangePath = "/etcdserverpb.KV/Range";
constexpr std::string_view kHealthCheck = "/grpc.health.v1.Health/Check";
constexpr std::string_view kHealthWatch = "/grpc.health.v1.Health/Watch";
// Responses of the health service. A member that is shutting down reports NOT_SERVING.
constexpr std::string_view kServing = "\x08\x01";
constexpr std::string_view kNotServing = "\x08\x02";
constexpr std::string_view kServiceUnknown = "\x08\x03";

GrpcMisuse unreadable(std::string_view path) {
  return {path, "\x0a\x05xy", {Code::internal, "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data"}};
}

GrpcMisuse with_metadata(std::string name, std::string value, rpc::Status status) {
  return {kRangePath, {}, std::move(status), {}, {{std::move(name), std::move(value)}}};
}

GrpcMisuse downgrade(int action, const std::string& version, rpc::Status status) {
  const auto fill = [&](etcdserverpb::DowngradeRequest& request) {
    request.set_action(static_cast<etcdserverpb::DowngradeRequest::DowngradeAction>(action));
    request.set_version(version);
  };
  return {"/etcdserverpb.Maintenance/Downgrade", bytes_of<etcdserverpb::DowngradeRequest>(fill), std::move(status)};
}

GrpcMisuse member_at(const std::string& url) {
  return {"/etcdserverpb.Cluster/MemberAdd",
          bytes_of<etcdserverpb::MemberAddRequest>([&url](auto& request) { request.add_peerurls(url); }),
          {Code::invalid_argument, "etcdserver: given member URLs are invalid"}};
}

template <typename Request>
GrpcMisuse about_nobody(std::string_view path) {
  return {path, bytes_of<Request>([](auto& request) { request.set_id(1); }), {Code::not_found, "etcdserver: member not found"}};
}

GrpcMisuse learner_at_taken_url() {
  const auto fill = [](etcdserverpb::MemberAddRequest& request) {
    request.add_peerurls("http://m9:2380");
    request.add_peerurls("http://m1:2380");
    request.set_islearner(true);
  };
  return {"/etcdserverpb.Cluster/MemberAdd",
          bytes_of<etcdserverpb::MemberAddRequest>(fill),
          {Code::failed_precondition, "etcdserver: Peer URLs already exists"}};
}

std::vector<Misuse> by_grpc() {
  const rpc::Status no_key{Code::invalid_argument, "etcdserver: key is not provided"};
  const rpc::Status no_leader_key{Code::unknown, R"("leader" field must be provided)"};
  const rpc::Status no_version{Code::invalid_argument, "etcdserver: wrong downgrade target version format"};
  return {
      {"unknown-service", GrpcMisuse{"/etcdserverpb.Kv/Range", {}, {Code::unimplemented, "unknown service etcdserverpb.Kv"}}},
      {"unknown-method", GrpcMisuse{"/etcdserverpb.KV/Get%", {}, {Code::unimplemented, "unknown method Get% for service etcdserverpb.KV"}}},
      {"no-method", GrpcMisuse{"/Range", {}, {Code::unimplemented, R"(malformed method name: "/Range")"}}},
      {"unreadable-range", unreadable(kRangePath)},
      {"unreadable-txn", unreadable("/etcdserverpb.KV/Txn")},
      {"unreadable-stream", unreadable("/etcdserverpb.KV/RangeStream")},
      {"unreadable-watch", unreadable("/etcdserverpb.Watch/Watch")},
      {"unreadable-renewal", unreadable("/etcdserverpb.Lease/LeaseKeepAlive")},
      {"too-large",
       GrpcMisuse{
           kRangePath, "x", {Code::resource_exhausted, "grpc: received message larger than max (2097153 vs. 2097152)"}, {}, {}, 2U << 20U}},
      {"unknown-encoding", with_metadata("grpc-encoding", "snappy",
                                         {Code::unimplemented, R"(grpc: Decompressor is not installed for grpc-encoding "snappy")"})},
      {"api-version", with_metadata("client-api-version", "3.\xff", {Code::invalid_argument, "etcdserver: invalid client api version"})},
      {"binary-metadata", with_metadata("anything-bin", "\x01\xff", no_key)},
      {"health", GrpcMisuse{kHealthCheck, {}, {}, {kServing, kNotServing}}},
      {"health-of-nobody", GrpcMisuse{kHealthCheck, "\x0a\x01x", {Code::not_found, "unknown service"}}},
      {"health-watched", GrpcMisuse{kHealthWatch, {}, {}, {kServing, kNotServing}}},
      {"health-of-nobody-watched", GrpcMisuse{kHealthWatch, "\x0a\x01x", {}, {kServiceUnknown}}},
      {"proclaim-as-nobody", GrpcMisuse{"/v3electionpb.Election/Proclaim", {}, no_leader_key}},
      {"resign-as-nobody", GrpcMisuse{"/v3electionpb.Election/Resign", {}, no_leader_key}},
      {"member-without-scheme", member_at("m9:2380")},
      {"member-without-port", member_at("http://m9")},
      {"member-with-path", member_at("http://m9:2380/raft")},
      {"member-at-taken-url", learner_at_taken_url(), true},
      {"nobody-removed", about_nobody<etcdserverpb::MemberRemoveRequest>("/etcdserverpb.Cluster/MemberRemove"), true},
      {"nobody-promoted", about_nobody<etcdserverpb::MemberPromoteRequest>("/etcdserverpb.Cluster/MemberPromote"), true},
      {"downgrade-of-no-kind", downgrade(3, "3.6", {Code::unknown, "etcdserver: unknown method"})},
      {"downgrade-to-a-word", downgrade(0, "older", no_version)},
      {"downgrade-to-a-bad-build", downgrade(0, "3.6.0-a!", no_version)},
      {"hash-of-the-store", GrpcMisuse{"/etcdserverpb.Maintenance/Hash", {}, {}}},
  };
}

// A POST with a correct Content-Length.
std::string http_post(std::string_view path, std::string_view body, std::string_view headers = {}) {
  return "POST " + std::string(path) + " HTTP/1.1\r\nHost: m\r\n" + std::string(headers) +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + std::string(body);
}
std::string http_head(std::string_view line, std::string_view headers = {}) {
  return std::string(line) + " HTTP/1.1\r\nHost: m\r\n" + std::string(headers) + "\r\n";
}
std::string in_chunks(std::string_view chunks) {
  return http_head("POST /v3/kv/range", "Transfer-Encoding: chunked\r\n") + std::string(chunks);
}

// Each body has a key, so a member that accepted it would respond with 200.
HttpMisuse bad_json(std::string_view rest) {
  return {http_post("/v3/kv/range", R"({"key":"YQ==",)" + std::string(rest)), 400, R"("code":3)"};
}

std::vector<Misuse> by_http() {
  constexpr std::string_view kNoKey = R"({"code":3,"message":"etcdserver: key is not provided"})";
  constexpr std::string_view kVersion = R"("etcdserver":"3.)";
  return {
      {"no-page", HttpMisuse{http_head("GET /v2/keys"), 404, "404 page not found"}},
      {"page-posted", HttpMisuse{http_post("/version", ""), 405, "Method Not Allowed", {"Allow", "GET"}}},
      {"log-level-of-nobody", HttpMisuse{http_head("GET /debug/log-level"), 403, "only root"}},
      {"log-level-put", HttpMisuse{http_head("PUT /debug/log-level", "Content-Length: 0\r\n"), 403, "only root"}},
      {"log-level-posted", HttpMisuse{http_post("/debug/log-level", ""), 405, {}, {"Allow", "GET, PUT"}}},
      {"profiles", HttpMisuse{http_head("GET /debug/pprof/"), 200, "cmdline", {"Content-Type", "text/html; charset=utf-8"}}},
      {"command-line", HttpMisuse{http_head("GET /debug/pprof/cmdline"), 200, {"lockstepd\0--", 12}}},
      {"profile", HttpMisuse{http_head("GET /debug/pprof/profile?seconds=1"), 200, "pprof", {"Content-Type", "application/octet-stream"}}},
      {"profile-as-text", HttpMisuse{http_head("GET /debug/pprof/profile?debug=1&seconds=1"), 200, "folded"}},
      {"profile-posted", HttpMisuse{http_post("/debug/pprof/profile", ""), 405}},
      {"profile-of-no-time", HttpMisuse{http_head("GET /debug/pprof/profile?seconds=0"), 400, "seconds", {"X-Go-Pprof", "1"}}},
      {"profile-too-long", HttpMisuse{http_head("GET /debug/pprof/profile?seconds=301"), 400, "seconds"}},
      {"profile-of-a-word", HttpMisuse{http_head("GET /debug/pprof/profile?seconds=1s"), 400, "seconds"}},
      {"profile-of-the-heap", HttpMisuse{http_head("GET /debug/pprof/heap"), 404, "Unknown profile"}},
      {"options", HttpMisuse{http_head("OPTIONS /v3/kv/put", "Origin: http://elsewhere\r\n"), 200}},
      {"escaped-path", HttpMisuse{http_head("GET /%76ersio%6E?a=%6a"), 200, kVersion}},
      {"bad-escape", HttpMisuse{http_head("GET /%7version"), 400}},
      {"whole-url", HttpMisuse{http_head("GET http://m:2379/version"), 200, kVersion}},
      {"old-http", HttpMisuse{"GET /version HTTP/1.0\r\n\r\n", 200, kVersion}},
      {"later-http", HttpMisuse{"GET /version HTTP/1.2\r\nHost: m\r\n\r\n", 505}},
      {"no-host", HttpMisuse{"GET /version HTTP/1.1\r\n\r\n", 400, "Host"}},
      {"two-hosts", HttpMisuse{http_head("GET /version", "Host: n\r\n"), 400, "Host"}},
      {"folded-header", HttpMisuse{http_head("GET /version", "A: b\r\n c\r\n"), 400}},
      {"bare-line-feed", HttpMisuse{http_head("GET /version", "A: b\nC: d\r\n"), 400}},
      {"bare-return", HttpMisuse{http_head("GET /version", "A: b\rC: d\r\n"), 400}},
      {"expects-a-miracle", HttpMisuse{http_post("/v3/kv/range", "{}", "Expect: miracle\r\n"), 417}},
      {"two-lengths", HttpMisuse{http_post("/v3/kv/range", "{}", "Content-Length: 2\r\n"), 400, "Content-Length"}},
      {"length-and-chunks", HttpMisuse{http_post("/v3/kv/range", "{}", "Transfer-Encoding: chunked\r\n"), 400, "Transfer-Encoding"}},
      {"unknown-coding", HttpMisuse{http_head("POST /v3/kv/range", "Transfer-Encoding: gzip\r\n"), 501}},
      {"body-too-large", HttpMisuse{http_head("POST /v3/kv/put", "Content-Length: 1000000000\r\n"), 413}},
      {"chunk-without-size", HttpMisuse{in_chunks("{}\r\n0\r\n\r\n"), 400, "chunk"}},
      {"chunk-too-long", HttpMisuse{in_chunks("1\r\n{}\r\n0\r\n\r\n"), 400, "chunk"}},
      {"chunks-with-trailer", HttpMisuse{in_chunks("1;a=b\r\n{\r\n1\r\n}\r\n0\r\nA: b\r\n\r\n"), 400, kNoKey}},
      {"gateway-got", HttpMisuse{http_head("GET /v3/kv/range"), 501, R"({"code":12,"message":"Method Not Allowed"})"}},
      {"no-call", HttpMisuse{http_post("/v3/kv/get", "{}"), 404, R"({"code":5,"message":"Not Found"})"}},
      {"beta-path", HttpMisuse{http_post("/v3beta/kv/range", ""), 400, kNoKey}},
      {"null-key", HttpMisuse{http_post("/v3/kv/range", R"({"key":null} and more)"), 400, kNoKey}},
      {"bad-timeout", HttpMisuse{http_post("/v3/kv/range", R"({"key":"YQ=="})", "Grpc-Timeout: soon\r\n"), 400, R"("code":3)"}},
      {"socket-without-key", HttpMisuse{http_head("GET /v3/watch", "Upgrade: websocket\r\nConnection: Upgrade\r\n"), 400}},
      {"json-cut-short", bad_json(R"("limit":1)")},
      {"json-comma", bad_json("}")},
      {"json-twice", bad_json(R"("key":"Yg=="})")},
      {"json-fraction", bad_json(R"("limit":1.5})")},
      {"json-overflow", bad_json(R"("limit":"9223372036854775808"})")},
      {"json-leading-zero", bad_json(R"("limit":01})")},
      {"json-no-base64", bad_json(R"("range_end":"!"})")},
      {"json-no-bool", bad_json(R"("keys_only":1})")},
      {"json-bad-escape", bad_json(R"("stray":"\x"})")},
      {"json-no-word", bad_json(R"("stray":nul})")},
  };
}

}  // namespace

const std::vector<Misuse>& misuses() {
  static const std::vector<Misuse> all = [] {
    std::vector<Misuse> both = by_grpc();
    for (Misuse& one : by_http()) both.push_back(std::move(one));
    return both;
  }();
  return all;
}

}  // namespace sim::etcd

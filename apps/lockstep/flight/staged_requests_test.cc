#include "apps/lockstep/flight/staged_requests.h"

#include <doctest/doctest.h>
#include <google/protobuf/text_format.h>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"

namespace lockstep {
namespace {

struct RecordedCalls {
  template <typename Message>
  void add(flight::Note::Kind kind, const std::string& method, const std::string& text) {
    Message message;
    REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &message));
    if (kind == flight::Note::Kind::request) ++call;
    incident_log.notes.push_back({.kind = kind, .index = call, .path = "/service/" + method, .bytes = message.SerializeAsString()});
  }
  std::string lines() const {
    const flight::StagedRequests staged = stage_requests({incident_log}, 0, {});
    std::string text;
    for (const sim::Operation& one : staged.operations) text += std::to_string(one.client) + ": " + one.what + "\n";
    for (const auto& method : staged.left_out) text += "no " + method.first + "\n";
    return text;
  }
  flight::IncidentLog incident_log;
  std::uint64_t call = 0;
};

}  // namespace

TEST_CASE_FIXTURE(RecordedCalls, "recorded revisions and leases are mapped to those of a run, and overlapping calls still overlap") {
  using namespace etcdserverpb;
  add<PutRequest>(flight::Note::Kind::request, "Put", "key: '/a' value: 'four'");
  add<PutResponse>(flight::Note::Kind::answer, "Put", "header { revision: 100 }");
  add<RangeRequest>(flight::Note::Kind::request, "Range", "key: '/' range_end: '0' revision: 97");
  add<TxnRequest>(flight::Note::Kind::request, "Txn",
                  "compare { key: '/a' target: MOD result: LESS mod_revision: 100 } success { request_delete_range { key: '/a' } }");
  add<LeaseGrantRequest>(flight::Note::Kind::request, "LeaseGrant", "TTL: 5");
  add<LeaseGrantResponse>(flight::Note::Kind::answer, "LeaseGrant", "ID: 77");
  add<PutRequest>(flight::Note::Kind::request, "Put", "key: '/b' lease: 77");
  add<WatchRequest>(flight::Note::Kind::request, "Watch", "create_request { key: '/a' start_revision: 90 }");
  add<PutRequest>(flight::Note::Kind::request, "Defragment", "");
  CHECK_EQ(lines(),
           "0: put /a 4\n0: get / 0 back=3\n1: txn [ /a mod < seen ] [ delete /a ] [ ]\n2: lease grant 5\n2: lease put /b 0 2.0\n"
           "3: watch new /a from=-10\nno Defragment\n");
}

TEST_CASE_FIXTURE(RecordedCalls, "one key that is not a plain word makes all keys hexadecimal") {
  add<etcdserverpb::PutRequest>(flight::Note::Kind::request, "Put", "key: 'a'");
  add<etcdserverpb::RangeRequest>(flight::Note::Kind::request, "Range", "key: 'a \\377' range_end: '\\0'");
  CHECK_EQ(lines(), "0: put k61 0\n1: get k6120ff *\n");
}

}  // namespace lockstep

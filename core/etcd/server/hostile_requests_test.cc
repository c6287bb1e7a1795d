// Property: whatever a member accepts is applied, survives a restart and a raft snapshot, can be backed up and restored, and is listed on
// every route.
// Method: reflection fills the requests of all methods from small pools of extreme values, so that later requests meet what earlier ones
// stored. They go by gRPC or JSON, some with a damaged byte. `--rand-seed=N` runs the four seeds from N on.
#include <doctest/doctest.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/lease.pb.h"
#include "core/base/hash.h"
#include "core/base/utf8.h"
#include "core/etcd/restore/restore.h"
#include "core/etcd/server/options.h"
#include "core/etcd/testing/test_changing.h"
#include "core/etcd/testing/test_requests.h"
#include "core/peer/protobuf_log.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using testing::RawClient;
using testing::RawResponse;

class HostileValues {
 public:
  explicit HostileValues(std::uint64_t seed) : seed_(seed) {}

  std::uint64_t below(std::uint64_t end) { return base::mix64(seed_, ++draws_) % end; }

  void fill(Message& message, int depth = 0) {
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor& field = *message.GetDescriptor()->field(i);
      // Most fields after the first two are options that exclude each other.
      if (below(6) >= (i < 2 ? 5U : 2U)) continue;
      for (std::uint64_t count = field.is_repeated() ? 1 + below(2) : 1; count > 0; --count) set(message, field, depth);
    }
  }

  void damage(std::string& bytes) {
    if (bytes.empty() || below(8) != 0) return;
    const std::uint64_t at = below(bytes.size());
    bytes[at] = static_cast<char>(below(2) == 0 ? 0xfc : below(256));
  }

  std::vector<std::uint64_t> member_ids = {0, 1, UINT64_MAX};

 private:
  template <typename Value>
  const Value& one_of(const std::vector<Value>& pool) {
    return pool[below(below(2) == 0 ? 2 : pool.size())];
  }

  void set(Message& message, const FieldDescriptor& field, int depth) {
    const google::protobuf::Reflection& access = *message.GetReflection();
    const bool adds = field.is_repeated();
    if (field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE && depth < 5) {
      fill(adds ? *access.AddMessage(&message, &field) : *access.MutableMessage(&message, &field), depth + 1);
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      adds ? access.AddString(&message, &field, one_of(texts_)) : access.SetString(&message, &field, one_of(texts_));
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_ENUM) {
      adds ? access.AddEnumValue(&message, &field, one_of(enums_)) : access.SetEnumValue(&message, &field, one_of(enums_));
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_INT64) {
      access.SetInt64(&message, &field, one_of(numbers_));
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_UINT64) {
      access.SetUInt64(&message, &field, member_ids[below(member_ids.size())]);
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_BOOL) {
      access.SetBool(&message, &field, true);
    }
  }

  const std::uint64_t seed_;
  std::uint64_t draws_ = 0;
  const std::vector<int> enums_ = {0, 1, 2, 3, 4, -1, 99, INT32_MAX, INT32_MIN};
  const std::vector<std::int64_t> numbers_ = {0, 7, 1, 2, -1, -2, 9'000'000'000, 9'000'000'001, INT64_MAX, INT64_MAX - 1, INT64_MIN};
  const std::vector<std::string> texts_ = {"a",
                                           "\"\\\n<\xe2\x80\xa8\xf4\x8f\xbf\xbf",
                                           "",
                                           std::string(1, '\0'),
                                           "z\xfcrich",
                                           "\xed\xa0\x80",
                                           "\xff\xff",
                                           "3.6",
                                           "http://x:1",
                                           "https://[\x01]:0",
                                           std::string(32768, 'n'),
                                           std::string(32769, 'n')};
};

struct NeverInterrupted final : node::RestoreTimeouts {
  bool is_over() override { return false; }
};

class HostileRun {
 public:
  explicit HostileRun(std::uint64_t seed) : cluster_(1, seed), values_(seed) {
    ServerConfig& config = cluster_[0].config;
    config.auth.bcrypt_cost = 4;
    config.max_learners = 100;
    // A short log, so that a new member needs a raft snapshot.
    config.tuning.catch_up_entries = config.tuning.truncate_step_entries = 1;
    config.tuning.kept_on_disk_bytes_max = 0;
    cluster_.begin();
    values_.member_ids.push_back(cluster_.add(0, "absent", true).body.member().id());
    if (seed % 2 == 0) client_.enable_auth();
  }

  void send_request() {
    const node::GatewayRoute& route = routes_[values_.below(routes_.size())];
    const node::GatewayMethod method = node::method_of(route);
    const std::unique_ptr<Message> request = make(*method.descriptor->input_type());
    values_.fill(*request);
    // A second voter that never starts would end the quorum, as it does in etcd.
    auto* const add = dynamic_cast<etcdserverpb::MemberAddRequest*>(request.get());
    if (add != nullptr) add->set_islearner(true);
    RawClient impatient = client_;
    impatient.timeout = 200ms;
    std::string bytes;
    if (values_.below(3) == 0 && !route.path.empty() && google::protobuf::util::MessageToJsonString(*request, &bytes).ok()) {
      if (add == nullptr) values_.damage(bytes);
      CHECK(base::is_utf8(impatient.http("POST", "/v3/" + std::string(route.path), bytes)));
    } else {
      bytes = request->SerializeAsString();
      if (add == nullptr) values_.damage(bytes);
      RawResponse response;
      impatient.call(method.rpc_path, bytes, response);
      for (const std::string& message : response.messages) CHECK(make(*method.descriptor->output_type())->ParseFromString(message));
      if (!response.messages.empty()) accepted.insert(route.method);
    }
    REQUIRE_MESSAGE(!cluster_[0].failure, cluster_[0].failure->detail);
    if (route.path == "auth/enable" || route.path == "auth/disable") client_.log_in("root");
    if (route.path == "maintenance/alarm") end_blocking_alarms();
  }

  void check_state() {
    revision_ = client_.get<etcdserverpb::StatusResponse>("/etcdserverpb.Maintenance/Status", empty_).header().revision();
    const std::string state = list_all(0);
    const std::string backup = save_backup();

    cluster_[0].crash(io::sim::CrashKind::power_loss);
    cluster_[0].node.restart();
    cluster_.start(cluster_[0]);
    CHECK_MESSAGE(list_all(0) == state, "after a restart");

    join_learner();
    const std::vector<std::string> files = *cluster_[1].node.world().disk.list("");
    CHECK_MESSAGE(std::count(files.begin(), files.end(), "store-2") == 1, "the new member installed no snapshot");
    CHECK_MESSAGE(list_all(1) == state, "after a raft snapshot");

    restore_new_cluster(backup);
    CHECK_MESSAGE(list_all(2) == state, "after a restore");
  }

  std::set<std::string_view> accepted;  // methods

 private:
  static std::unique_ptr<Message> make(const google::protobuf::Descriptor& type) {
    return std::unique_ptr<Message>(google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
  }

  void end_blocking_alarms() {
    const auto active = client_.get<etcdserverpb::AlarmResponse>("/etcdserverpb.Maintenance/Alarm", empty_);
    for (const etcdserverpb::AlarmMember& alarm : active.alarms()) {
      if (!etcdserverpb::AlarmType_IsValid(alarm.alarm())) continue;
      etcdserverpb::AlarmRequest request;
      request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
      request.set_memberid(alarm.memberid());
      request.set_alarm(alarm.alarm());
      client_.get<etcdserverpb::AlarmResponse>("/etcdserverpb.Maintenance/Alarm", request);
    }
  }

  // Checks the route in JSON too. Appends the response without its header to `state`.
  template <typename Response>
  Response list(std::string_view path, const Message& request, std::string& state) {
    CAPTURE(path);
    std::string json;
    REQUIRE(google::protobuf::util::MessageToJsonString(request, &json).ok());
    check_page(client_.http("POST", "/v3/" + std::string(path), json));
    const auto route = std::find_if(routes_.begin(), routes_.end(), [&](const node::GatewayRoute& one) { return one.path == path; });
    auto response = client_.get<Response>(node::method_of(*route).rpc_path, request);
    response.clear_header();
    state += response.SerializeAsString();
    return response;
  }

  static void check_page(const std::string& response) {
    CHECK_EQ(response.substr(0, 3), "200");
    CHECK(base::is_utf8(response));
  }

  // What does not depend on the member or the time.
  std::string list_all(std::size_t member) {
    client_.address = cluster_[member].config.listen_client[0];
    client_.log_in("root");
    std::string state;
    etcdserverpb::RangeRequest all;
    all.set_key(std::string(1, '\0'));
    all.set_range_end(all.key());
    all.set_revision(revision_);
    list<etcdserverpb::RangeResponse>("kv/range", all, state);
    const auto users = list<etcdserverpb::AuthUserListResponse>("auth/user/list", empty_, state);
    for (const std::string& user : users.users()) {
      etcdserverpb::AuthUserGetRequest request;
      request.set_name(user);
      list<etcdserverpb::AuthUserGetResponse>("auth/user/get", request, state);
    }
    const auto roles = list<etcdserverpb::AuthRoleListResponse>("auth/role/list", empty_, state);
    for (const std::string& role : roles.roles()) {
      etcdserverpb::AuthRoleGetRequest request;
      request.set_role(role);
      list<etcdserverpb::AuthRoleGetResponse>("auth/role/get", request, state);
    }
    list<etcdserverpb::AlarmResponse>("maintenance/alarm", empty_, state);
    std::string varying;
    list<etcdserverpb::LeaseLeasesResponse>("lease/leases", empty_, varying);
    list<etcdserverpb::MemberListResponse>("cluster/member/list", empty_, varying);
    list<etcdserverpb::StatusResponse>("maintenance/status", empty_, varying);
    for (const char* const page : {"/metrics", "/version", "/debug/vars", "/ui/figures", "/ui/load", "/ui/sizes"}) {
      CAPTURE(page);
      check_page(client_.http("GET", page));
    }
    check_page(RawClient{cluster_, cluster_[member].config.listen_peer[0]}.http("GET", "/members"));
    return state;
  }

  std::string save_backup() {
    RawResponse response;
    client_.call("/etcdserverpb.Maintenance/Snapshot", "", response);
    REQUIRE(response.status.has_value());
    REQUIRE_EQ(response.status->message, "");
    std::string backup;
    for (const std::string& message : response.messages) {
      etcdserverpb::SnapshotResponse part;
      REQUIRE(part.ParseFromString(message));
      backup += part.blob();
    }
    return backup;
  }

  // Removes the other members first: no --initial-cluster could name their URLs. Promotes it, as a learner lists little.
  void join_learner() {
    const auto members = client_.get<etcdserverpb::MemberListResponse>("/etcdserverpb.Cluster/MemberList", empty_);
    for (const etcdserverpb::Member& member : members.members()) {
      etcdserverpb::MemberRemoveRequest remove;
      remove.set_id(member.id());
      if (member.islearner()) client_.get<etcdserverpb::MemberRemoveResponse>("/etcdserverpb.Cluster/MemberRemove", remove);
    }
    cluster_.sim.run_for(10s);  // the log is truncated
    etcdserverpb::MemberAddRequest add;
    add.add_peerurls("http://m2:2380");
    add.set_islearner(true);
    etcdserverpb::MemberPromoteRequest promote;
    promote.set_id(client_.get<etcdserverpb::MemberAddResponse>("/etcdserverpb.Cluster/MemberAdd", add).member().id());
    testing::TestMember& joiner = add_node("m2");
    joiner.config.is_joining = true;
    joiner.config.initial_cluster.push_back(cluster_[0].config.initial_cluster[0]);
    cluster_.start(joiner);
    client_.get<etcdserverpb::MemberPromoteResponse>("/etcdserverpb.Cluster/MemberPromote", promote);
    cluster_.sim.run_for(1s);
  }

  void restore_new_cluster(const std::string& backup) {
    testing::TestMember& member = add_node("restored");
    bbolt::MemorySource source(backup);
    const base::Result<BackupFile> file = BackupFile::open(source);
    REQUIRE_MESSAGE(file.has_value(), file.error().detail);
    const RestorePlan plan{node::initial_ids(member.config), 0, node::store_options(member.config.tuning),
                           node::log_options(member.config.tuning)};
    NeverInterrupted never;
    const base::Result<RestoredRows> restored = restore_member(member.node.world().disk, member.node.world().random, *file, plan, never);
    REQUIRE_MESSAGE(restored.has_value(), restored.error().detail);
    cluster_.start(member);
  }

  testing::TestMember& add_node(const std::string& name) {
    ServerConfig config;
    config.name = name;
    config.listen_client = {{name, 2379}};
    config.listen_peer = {{name, 2380}};
    config.initial_advertise_peer_urls = {"http://" + name + ":2380"};
    config.initial_cluster = {{name, config.initial_advertise_peer_urls}};
    return *cluster_.members.emplace_back(std::make_unique<testing::TestMember>(cluster_.sim.add_node(name), std::move(config)));
  }

  testing::Changing cluster_;
  HostileValues values_;
  RawClient client_{cluster_, cluster_[0].config.listen_client[0]};
  const std::vector<node::GatewayRoute> routes_ = RawClient::all_routes();
  const etcdserverpb::StatusRequest empty_;
  std::int64_t revision_ = 0;
};

TEST_CASE("whatever a member accepts survives a restart, a raft snapshot and a restore, and is listed on every route") {
  const peer::ProtobufLogSilencer silencer;
  const std::uint64_t first = doctest::getContextOptions()->rand_seed;
  std::set<std::string_view> accepted;
  for (std::uint64_t seed = first; seed < first + 4; ++seed) {
    CAPTURE(seed);
    HostileRun run(seed);
    for (int i = 0; i < 800; ++i) run.send_request();
    run.check_state();
    accepted.merge(run.accepted);
  }
  CHECK(accepted.size() >= 40);  // there are 49 requests, and the member must not refuse them all
}

}  // namespace
}  // namespace etcd

// The clients of a `standby` run.
#include <algorithm>
#include <array>
#include <optional>

#include "core/api/auth.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"
#include "core/etcd/standby/change_stream.h"
#include "sim/addresses.h"
#include "sim/etcd/history/history_load.h"
#include "sim/etcd/standby/cutover.h"
#include "sim/etcd/text/wire_field.h"

namespace sim::etcd::inline lockstep_internal {
namespace {

// Makes one call at a time, at a member that it draws.
class RoamingClient : public io::sim::Program, protected rpc::ClientCall {
 public:
  RoamingClient(io::sim::Node& node, Cutover& cutover) : node_(node), cutover_(cutover) { wake_after(0); }

 protected:
  virtual void on_timer() = 0;

  std::int64_t draw(std::string_view purpose, std::uint64_t bound) {
    return static_cast<std::int64_t>(io::below(node_.world().random.draw(purpose, {number_}), bound));
  }
  void wake_after(std::int64_t time_ms) { node_.world().clock.arm(timer_, node_.world().clock.now() + std::chrono::milliseconds(time_ms)); }
  void connect() {
    member_ =
        static_cast<std::uint32_t>(draw("cutover-member", cutover_.kind == CutoverKind::force ? cutover_.sources : cutover_.plan.members));
    channel_.emplace(node_.world(), client_address(member_), rpc::ChannelOptions(), nullptr);
  }
  rpc::CallOptions options() const { return {node_.world().clock.now() + std::chrono::seconds(1), {}}; }

  io::sim::Node& node_;
  Cutover& cutover_;
  std::uint32_t number_ = 0;  // the number of the call
  std::uint32_t member_ = 0;
  std::optional<rpc::Channel> channel_;

 private:
  io::Timer timer_{[this] { on_timer(); }};
};

class CutoverWatcher final : public RoamingClient {
 public:
  using RoamingClient::RoamingClient;

 private:
  void on_timer() override {
    if (cutover_.has_written && cutover_.watched() >= cutover_.shown) return wake_after(1000);
    ++number_;
    connect();
    next_ = std::max(cutover_.compacted, cutover_.watched() - draw("cutover-overlap", 20)) + 1;
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(std::string(1, '\0'));
    request.mutable_create_request()->set_range_end(std::string(1, '\0'));
    request.mutable_create_request()->set_start_revision(next_);
    channel_->open_stream(::etcd::kWatchPath, options(), *this);
    channel_->send(*this, request.SerializeAsString());
  }
  void on_status(const rpc::Status& /*status*/) override { wake_after(20); }

  void on_message(std::string_view message) override {
    etcdserverpb::WatchResponse response;
    ASSERT(node::parse(response, message));
    std::map<std::int64_t, std::map<std::string, std::string>> revisions;  // the last record of each key; empty if it was deleted
    for (mvccpb::Event& event : *response.mutable_events()) {
      event.mutable_kv()->clear_lease();
      revisions[event.kv().mod_revision()][event.kv().key()] = event.type() == mvccpb::Event::PUT ? event.kv().SerializeAsString() : "";
    }
    History& history = cutover_.history;
    for (const auto& [revision, records] : revisions) {
      if (revision != next_++) return fail("skipped or repeated revisions before " + std::to_string(revision));
      LogRevision seen{revision, {}, {}};
      for (const auto& [key, record] : records)
        record.empty() ? seen.deletes.push_back(history.arena.add(key)) : seen.puts.push_back(history.arena.add(record));
      if (revision > cutover_.watched()) history.log.push_back(seen);
      const LogRevision& first = history.log[static_cast<std::size_t>(revision - 2)];
      if (first.puts != seen.puts || first.deletes != seen.deletes)
        return fail("has other events than an earlier one at revision " + std::to_string(revision));
    }
  }
  void fail(const std::string& what) {
    cutover_.findings.safety(StandbyOracle::kName, "a watch on member " + member_name(member_) + " " + what);
  }

  std::int64_t next_ = 0;
};

class CutoverClient final : public RoamingClient {
 public:
  CutoverClient(io::sim::Node& node, Cutover& cutover, std::uint32_t client) : RoamingClient(node, cutover), client_(client) {}

 private:
  static constexpr std::int64_t kChangeOfUsers = 12;  // a kind of request

  // No client revokes these, since the history's checker knows no leases.
  std::int64_t draw_lease_with_keys() { return 100 + draw("cutover-lease", 4); }

  void on_timer() override {
    if (cutover_.has_written) return;
    ++number_;
    if (!channel_ || draw("cutover-moves", 10) == 0) connect();
    operation_ = {.client = client_, .number = number_, .endpoint = member_, .request = {}, .answer = {}};
    const std::int64_t kind = draw("cutover-request", 100);
    // A change of the users just before the fence must abort the promotion.
    if (cutover_.standby_phase == ::etcd::standby::FENCING && kind >= 80) return administer(kChangeOfUsers);
    if (kind < 20) return administer(kind);
    if (kind < 25) return put_with_lease();
    const LoadRequest request = HistoryLoad(load_).draw(client_, number_, seen_, 1, cutover_.shown);
    if (cutover_.is_switched && member_ < cutover_.sources && request.call != HistoryCall::put) return wake_after(1);
    record(request.call, request.bytes);
    channel_->unary(path_of(request.call), request.bytes, options(), *this);
  }

  void administer(std::int64_t kind) {
    const auto send = [this](const std::string& method, const google::protobuf::MessageLite& request) {
      channel_->unary("/etcdserverpb." + method, request.SerializeAsString(), options(), *this);
    };
    if (kind < 7) {
      etcdserverpb::LeaseGrantRequest grant;
      grant.set_id(kind == 0 ? draw_lease_with_keys() : 1 + draw("cutover-lease", 4));
      grant.set_ttl((kind == 0 ? 1000 : 2) + draw("cutover-ttl", 20));
      send("Lease/LeaseGrant", grant);
    } else if (kind < 12) {
      etcdserverpb::LeaseRevokeRequest revoke;
      revoke.set_id(1 + draw("cutover-lease", 4));
      send("Lease/LeaseRevoke", revoke);
    } else if (kind == kChangeOfUsers && node_.host().now().since_start() < cutover_.plan.faults_until) {
      // Each of these requests begins with the name.
      constexpr std::array kMethods = {"Auth/UserAdd", "Auth/UserDelete", "Auth/RoleAdd", "Auth/RoleDelete"};
      etcdserverpb::AuthUserAddRequest named;
      named.set_name("name" + std::to_string(draw("cutover-name", 2)));
      named.set_password("secret");
      send(kMethods.at(static_cast<std::size_t>(draw("cutover-auth", kMethods.size()))), named);
    } else {
      etcdserverpb::CompactionRequest compaction;
      compaction.set_revision(cutover_.watched() - draw("cutover-kept", 10));
      // An old release loses deletions if a compaction lies exactly at the next revision that the standby needs.
      if (cutover_.traits.is_old_release && cutover_.standby_phase >= ::etcd::standby::FOLLOWING && !cutover_.is_done)
        compaction.set_revision(std::min(cutover_.watched(), cutover_.standby_revision + 1));
      cutover_.compacted = std::max(cutover_.compacted, compaction.revision());
      send("KV/Compact", compaction);
    }
  }

  // The history has the put without its lease. The oracle and the standby's hashes cover that.
  void put_with_lease() {
    etcdserverpb::PutRequest put;
    put.set_key("!" + std::to_string(draw("cutover-key", 4)));
    put.set_value(std::to_string(client_) + "/" + std::to_string(number_) +
                  std::string(static_cast<std::size_t>(draw("cutover-bytes", 3000)), '.'));
    record(HistoryCall::put, put.SerializeAsString());
    put.set_lease(draw_lease_with_keys());
    channel_->unary(path_of(HistoryCall::put), put.SerializeAsString(), options(), *this);
  }

  void record(HistoryCall call, const std::string& request) {
    operation_.call = call;
    operation_.request = cutover_.history.arena.add(request);
    operation_.start_ns = timestamp();
  }

  // Returns a timestamp that is greater than all earlier ones.
  std::int64_t timestamp() {
    return cutover_.history_clock = std::max(cutover_.history_clock + 1, node_.host().now().since_start().count());
  }

  void on_message(std::string_view message) override {
    etcdserverpb::RangeResponse range;
    const bool is_range = operation_.call == HistoryCall::range && node::parse(range, message);
    for (mvccpb::KeyValue& kv : *range.mutable_kvs()) kv.clear_lease();
    operation_.answer = is_range ? cutover_.history.arena.add(range.SerializeAsString()) : cutover_.history.arena.add(message);
  }

  void on_status(const rpc::Status& status) override {
    using ::etcd::ErrorId;
    const bool is_ok = status.code == rpc::StatusCode::ok;
    wake_after(draw("cutover-pause", 80));
    // Refused requests stay out of the history. If one had an effect, the checker finds a revision that no operation explains.
    constexpr std::array kRefusals = {ErrorId::standby,   ErrorId::standby_copying, ErrorId::corrupt,
                                      ErrorId::compacted, ErrorId::lease_not_found, ErrorId::no_space};
    const bool is_refused = std::any_of(kRefusals.begin(), kRefusals.end(), [&](ErrorId error) { return ::etcd::is_error(status, error); });
    if (!operation_.request.empty() && !is_refused) finish(status);
    if (!is_ok && !operation_.request.empty()) channel_.reset();
  }

  void finish(const rpc::Status& status) {
    operation_.end_ns = timestamp();
    operation_.code = status.code;
    operation_.end = status.code == rpc::StatusCode::ok ? HistoryEnd::answered : HistoryEnd::failed;
    if (operation_.end == HistoryEnd::failed) operation_.answer = cutover_.history.arena.add(status.message);
    cutover_.history.operations.push_back(operation_);
    if (operation_.end == HistoryEnd::failed) return;
    seen_.learn(operation_.call, operation_.request, operation_.answer);
    cutover_.shown =
        std::max(cutover_.shown, number_field(bytes_field(operation_.answer, 1), etcdserverpb::ResponseHeader::kRevisionFieldNumber));
    ++cutover_.counts[member_ < cutover_.sources ? "source_responses" : "standby_responses"];
    if (operation_.call == HistoryCall::put && cutover_.is_done && node_.host().now().since_start() > cutover_.plan.faults_until) {
      cutover_.has_written = ++last_writes_ >= 5 || cutover_.has_written;
    }
  }

  const std::uint32_t client_;
  const HistoryLoadOptions load_{cutover_.plan.seed};
  SeenKeys seen_{load_};
  HistoryOperation operation_;  // without a request if the call is not part of the history
  int last_writes_ = 0;
};

}  // namespace

std::unique_ptr<io::sim::Program> start_cutover_watcher(io::sim::Node& node, Cutover& cutover) {
  return std::make_unique<CutoverWatcher>(node, cutover);
}

std::unique_ptr<io::sim::Program> start_cutover_client(io::sim::Node& node, Cutover& cutover, std::uint32_t client) {
  return std::make_unique<CutoverClient>(node, cutover, client);
}

}  // namespace sim::etcd

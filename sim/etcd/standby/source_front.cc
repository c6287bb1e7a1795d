#include "sim/etcd/standby/source_front.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/number.h"
#include "core/etcd/maintenance/hash_run.h"
#include "core/etcd/standby/connection.h"
#include "core/node/backup/sha256.h"

namespace sim::etcd::inline lockstep_internal {
namespace {

constexpr base::Duration kFrontTokenTtl = std::chrono::seconds(1);
constexpr std::size_t kFrontSnapshotPieces = 8;

template <typename Message>
Message front_message(std::string_view bytes) {
  Message message;
  ASSERT(node::parse(message, bytes));
  return message;
}

// The status of another member, which has stalled for some seconds. Unlike a read, this call does not wait until the member has caught up.
void make_stalled(etcdserverpb::StatusResponse& status) {
  constexpr std::uint64_t kMissingEntries = 200;
  status.mutable_header()->set_member_id(~status.header().member_id());
  status.set_raftindex(status.raftindex() - std::min(status.raftindex(), kMissingEntries));
  status.set_raftappliedindex(std::min(status.raftappliedindex(), status.raftindex()));
}

// Renames a key that the clients write, in a file that etcd could have sent.
void rename_key_in_snapshot(std::string& file) {
  constexpr std::string_view kKeyField = "\x0a\x02!0";
  file.resize(file.size() - node::kChecksumBytes);
  for (std::size_t at = file.find(kKeyField); at != std::string::npos; at = file.find(kKeyField, at)) file[at + kKeyField.size() - 1] = '9';
  node::Sha256 sum;
  sum.add(file);
  file += sum.value();
}

}  // namespace

// One call. On the wire a unary call is a stream with one message each way, so all calls are forwarded as streams.
class SourceFront::Relay final : public rpc::StreamReceiver {
 public:
  Relay(SourceFront& front, std::string_view path, rpc::StreamCall& call)
      : front_(front), path_(path), call_(call), channel_(front.next_channel()) {
    channel_->open_stream(path, {std::nullopt, {{std::string(::etcd::kQuickHashMetadata), "true"}}}, upstream_);
  }

 private:
  struct Upstream final : rpc::ClientCall {
    explicit Upstream(Relay& owner) : relay(owner) {}
    void on_message(std::string_view message) override { relay.on_response(message); }
    void on_status(const rpc::Status& status) override { relay.on_end(status); }
    Relay& relay;
  };

  const SourceTraits& traits() const { return front_.cutover_.traits; }
  bool is_method(std::string_view name) const { return path_.ends_with(name); }

  void on_message(std::string_view request) override {
    if (is_method("/Watch")) watch_start_ = front_message<etcdserverpb::WatchRequest>(request).create_request().start_revision();
    if (upstream_.handle.is_open()) channel_->send(upstream_, request);
  }
  void on_half_close() override {
    if (upstream_.handle.is_open()) channel_->half_close(upstream_);
  }
  void on_room() override {}
  void on_cancelled() override { destroy(); }

  void on_response(std::string_view bytes) {
    if (is_method("/Snapshot")) {
      snapshot_ += front_message<etcdserverpb::SnapshotResponse>(bytes).blob();
    } else if (is_method("/Status")) {
      auto status = front_message<etcdserverpb::StatusResponse>(bytes);
      if (traits().is_old_release) status.set_version("3.5.15");
      if (front_.role_ == Role::balancer && front_.call_count_ % 3 == 0) make_stalled(status);
      call_.send(status.SerializeAsString());
    } else if (is_method("/Watch") && traits().is_old_release) {
      call_.send(without_compacted_deletions(front_message<etcdserverpb::WatchResponse>(bytes)).SerializeAsString());
    } else if (is_method("/HashKV") && front_.has_other_keys_) {
      auto hash = front_message<etcdserverpb::HashKVResponse>(bytes);
      hash.set_hash(~hash.hash());
      ++front_.cutover_.counts["diverged_hashes"];
      call_.send(hash.SerializeAsString());
    } else if (is_method("/Range") && front_.lost_revisions_ > 0) {
      auto range = front_message<etcdserverpb::RangeResponse>(bytes);
      range.mutable_header()->set_revision(range.header().revision() - front_.lost_revisions_);
      ++front_.cutover_.counts["diverged_revisions"];
      call_.send(range.SerializeAsString());
    } else {
      call_.send(bytes);
    }
  }

  // etcd reads a response from its store if the watcher is new or lags. Other events come from memory, and are complete.
  etcdserverpb::WatchResponse without_compacted_deletions(etcdserverpb::WatchResponse response) const {
    const auto compacted = static_cast<std::int64_t>(front_.machine_.store().compacted().value_or(mvcc::Revision()).value());
    if (response.events().empty() || response.events(0).kv().mod_revision() != compacted || response.fragment()) return response;
    if (watch_start_ != compacted && response.header().revision() == compacted) return response;
    auto& events = *response.mutable_events();
    const auto is_dropped = [compacted](const mvccpb::Event& event) {
      return event.type() == mvccpb::Event::DELETE && event.kv().mod_revision() == compacted;
    };
    const auto end = std::remove_if(events.begin(), events.end(), is_dropped);
    front_.cutover_.counts["dropped_deletions"] += static_cast<std::uint64_t>(events.end() - end);
    events.erase(end, events.end());
    return response;
  }

  void on_end(const rpc::Status& status) {
    if (is_method("/Authenticate") && ::etcd::is_error(status, ::etcd::ErrorId::auth_not_enabled)) return issue_token();
    if (!is_method("/Snapshot") || status.code != rpc::StatusCode::ok) return finish(status);
    if (front_.has_other_keys_) rename_key_in_snapshot(snapshot_);
    piece_bytes_ = snapshot_.size() / kFrontSnapshotPieces + 1;
    // Only the first copy outlasts a token. The clients compact so often that the standby could never catch up otherwise.
    is_slow_ = traits().has_tokens && front_.cutover_.standby_phase <= ::etcd::standby::COPYING;
    on_timer();
  }

  // A token is the time of its login.
  void issue_token() {
    etcdserverpb::AuthenticateResponse response;
    response.set_token(std::to_string(front_.now().count()));
    call_.send(response.SerializeAsString());
    finish({});
  }

  // Sends the next piece of the snapshot.
  void on_timer() {
    etcdserverpb::SnapshotResponse piece;
    piece.set_blob(snapshot_.substr(0, piece_bytes_));
    snapshot_.erase(0, piece_bytes_);
    piece.set_remaining_bytes(snapshot_.size());
    call_.send(piece.SerializeAsString());
    if (snapshot_.empty()) return finish({});
    const base::Duration delay = is_slow_ ? 2 * kFrontTokenTtl / std::int64_t{kFrontSnapshotPieces} : base::Duration();
    front_.world_.clock.arm(timer_, front_.world_.clock.now() + delay);
  }

  void finish(const rpc::Status& status) {
    call_.finish(status);
    destroy();
  }
  void destroy() {
    front_.relays_.remove_if([self = this](const Relay& relay) { return &relay == self; });
  }

  SourceFront& front_;
  const std::string_view path_;
  rpc::StreamCall& call_;
  const std::shared_ptr<rpc::Channel> channel_;  // the front may have replaced it
  Upstream upstream_{*this};
  std::int64_t watch_start_ = 0;
  std::string snapshot_;  // not sent yet
  std::size_t piece_bytes_ = 0;
  bool is_slow_ = false;
  io::Timer timer_{[this] { on_timer(); }};
};

SourceFront::SourceFront(const io::World& world, Cutover& cutover, std::uint32_t member, Role role, ::etcd::StateMachine& machine)
    : world_(world), cutover_(cutover), member_(member), role_(role), machine_(machine), server_(world, {}) {
  if (role == Role::member && member == kDivergedMember) {
    // As in etcd #13766, the member loses writes when it crashes.
    constexpr std::int64_t kLostRevisions = 60;
    if (cutover.traits.divergence == Divergence::lost_writes && cutover.shown > kLostRevisions) lost_revisions_ = kLostRevisions;
    has_other_keys_ = lost_revisions_ > 0 || cutover.traits.divergence == Divergence::other_keys;
  }
  for (const char* const method :
       {"KV/Range", "Watch/Watch", "Lease/LeaseLeases", "Lease/LeaseTimeToLive", "Cluster/MemberList", "Auth/Authenticate",
        "Auth/AuthStatus", "Maintenance/Alarm", "Maintenance/Status", "Maintenance/HashKV", "Maintenance/Snapshot"}) {
    Route& route = routes_.emplace_back(*this, std::string("/etcdserverpb.") + method);
    server_.add_stream(route.path, route);
  }
  const io::Security security = cutover.has_secure_link ? io::Security::clients : io::Security::none;
  ASSERT(server_.listen({member_name(member), role == Role::member ? kFrontPort : kBalancerPort, security}).has_value());
}

SourceFront::~SourceFront() = default;

rpc::StreamReceiver* SourceFront::Route::open(rpc::StreamCall& call) {
  if (front.has_valid_token(call, path)) return &front.relays_.emplace_back(front, path, call);
  ++front.cutover_.counts["expired_tokens"];
  call.finish(::etcd::to_status(::etcd::ErrorId::invalid_auth_token));
  return nullptr;
}

// Calls without a token pass, because the source's members have no users to check them against.
bool SourceFront::has_valid_token(const rpc::StreamCall& call, std::string_view path) const {
  const std::optional<std::string_view> token = call.metadata("token");
  if (!token) return true;
  const std::int64_t issued_ns = base::leading_number<std::int64_t>(*token).value_or(0);
  return !path.ends_with("/Authenticate") && now() - base::Duration(issued_ns) < kFrontTokenTtl;
}

std::shared_ptr<rpc::Channel> SourceFront::next_channel() {
  std::uint32_t target = member_;
  if (role_ == Role::balancer) {
    // It stays with a member for some calls, as a balancer with several clients does, so that a session can get far before it notices.
    constexpr std::uint64_t kCallsPerMember = 7;
    const std::uint64_t draw = world_.random.draw("balancer-target", {call_count_++ / kCallsPerMember});
    target = static_cast<std::uint32_t>(io::below(draw, cutover_.sources));
    ++cutover_.counts["balanced_calls"];
  }
  std::shared_ptr<rpc::Channel>& channel = channels_[target];
  if (channel == nullptr || channel->is_closed())
    channel = std::make_shared<rpc::Channel>(world_, cutover_.source_address(target), rpc::ChannelOptions(), nullptr);
  return channel;
}

}  // namespace sim::etcd

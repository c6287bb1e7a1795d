#include "core/peer/acceptor.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/peer/connection_log.h"
#include "core/peer/lineage_guard.h"
#include "core/peer/message_receiver.h"
#include "core/peer/snapshot_receiver.h"

namespace peer::inline lockstep_internal {

namespace {

// Anybody may call and say that it is anybody.
constexpr std::size_t kStrangersMax = 100;

}  // namespace

// What the server holds of this: it may be called after the acceptor is gone.
class Acceptor::Door final : public rpc::StreamHandler {
 public:
  // Without a lane: of connections that others make for this member.
  Door(std::shared_ptr<Acceptor*> acceptor, std::optional<Lane> lane) : acceptor_(std::move(acceptor)), lane_(lane) {}
  rpc::StreamReceiver* open(rpc::StreamCall& call) override {
    if (*acceptor_ != nullptr) return lane_ ? (*acceptor_)->on_call(call, *lane_) : (*acceptor_)->on_reverse(call);
    call.finish({rpc::StatusCode::unavailable, "the member is stopping"});
    return nullptr;
  }

 private:
  const std::shared_ptr<Acceptor*> acceptor_;
  const std::optional<Lane> lane_;
};

Acceptor::Acceptor(const io::World& world, const Options& options, rpc::Server& server, AcceptorOwner& owner)
    : world_(world), options_(options), owner_(owner), self_(std::make_shared<Acceptor*>(this)), pool_(world.loop, options.tunnel_buffer_bytes) {
  for (const Lane lane : {Lane::control, Lane::appends, Lane::snapshots}) {
    server.add_stream(path_of(lane), std::make_shared<Door>(self_, lane));
  }
  server.add_stream(kReversePath, std::make_shared<Door>(self_, std::nullopt));
}

Acceptor::~Acceptor() {
  close();
  *self_ = nullptr;
}

void Acceptor::open(const Identity& identity, replica::TransportListener& listener) {
  ASSERT(listener_ == nullptr);
  identity_ = identity;
  listener_ = &listener;
}

void Acceptor::close() {
  listener_ = nullptr;
  while (!incoming_.empty()) end(*incoming_.begin()->second, rpc::StatusCode::unavailable, "the member is stopping");
  pool_.drop_all();
  wanted_from_.clear();
}

void Acceptor::set_members(std::set<base::MemberId> members) {
  for (const base::MemberId before : members_) {
    if (members.count(before) == 0) want_connections(before, false);
  }
  members_ = std::move(members);
  std::vector<Incoming*> strangers;
  for (const auto& [key, incoming] : incoming_) {
    if (members_.count(incoming->from()) == 0) strangers.push_back(incoming.get());
  }
  for (Incoming* const stranger : strangers) {
    world_.observer.reached(base::Mark::stranger_cut_off);
    end(*stranger, rpc::StatusCode::failed_precondition, "member " + base::to_text(stranger->from()) + " is no longer in the cluster");
  }
}

std::optional<Hello> Acceptor::let_in(rpc::StreamCall& call) {
  base::Result<Hello> hello = read_hello(call);
  if (listener_ == nullptr) {
    if (hello) owner_.on_called_while_closed(*hello);
    call.finish({rpc::StatusCode::unavailable, "the member has not started yet, or is stopping"});
    return std::nullopt;
  }
  if (!hello) {
    turn_away(call, base::MemberId::none, rpc::StatusCode::invalid_argument, hello.error().detail);
    return std::nullopt;
  }
  // Also of one that means another member, which is to be here by now: it may know more than this one.
  const bool is_another_of_ours = hello->version == kProtocolVersion && hello->cluster == identity_.cluster && hello->from != identity_.self;
  if (is_another_of_ours && options_.lineage_guard != nullptr) {
    if (const std::optional<std::string> why = options_.lineage_guard->refusal(*hello, call)) {
      turn_away(call, hello->from, rpc::StatusCode::failed_precondition, *why);
      return std::nullopt;
    }
  }
  if (is_another_of_ours && hello_listener_ != nullptr && !hello->addresses.empty()) {
    hello_listener_->on_addresses_said(hello->from, hello->addresses);
  }
  if (const auto why = refusal(*hello, identity_, members_.count(hello->from) > 0)) {
    world_.observer.reached(base::Mark::caller_turned_away);
    const auto logged = complaints_.find(hello->from);
    if (logged == complaints_.end() || logged->second != *why) {
      log_if_misdirected(world_.observer, *hello, identity_, members_.count(hello->from) > 0);
    }
    turn_away(call, hello->from, rpc::StatusCode::failed_precondition, *why);
    return std::nullopt;
  }
  if (Incoming* const rival = find_rival(*hello)) {
    const std::string why = "another process is already connected as member " + base::to_text(hello->from) + ", from " + rival->call().peer_text() +
                            ": two members must not use copies of the same data directory";
    if (std::exchange(rivals_[hello->from], hello->process) != hello->process) complain(call, hello->from, why);
    call.finish({rpc::StatusCode::unavailable, why});
    return std::nullopt;
  }
  return std::move(*hello);
}

// Who has not been heard for a while may have restarted without a word. Callers of versions that do not say which process they are replace
// each other, as they did.
Incoming* Acceptor::find_rival(const Hello& hello) const {
  if (hello.process == 0) return nullptr;
  const base::Duration patience = options_.keep_alive_interval + options_.receipt_interval;
  for (auto one = incoming_.lower_bound({hello.from, Lane::control, false}); one != incoming_.end(); ++one) {
    Incoming& incoming = *one->second;
    if (incoming.from() != hello.from) break;
    const std::uint64_t process = incoming.hello().process;
    if (process != 0 && process != hello.process && incoming.was_heard_within(patience)) return &incoming;
  }
  return nullptr;
}

rpc::StreamReceiver* Acceptor::on_reverse(rpc::StreamCall& call) {
  const std::optional<Hello> hello = let_in(call);
  return hello ? pool_.accept(call, hello->from) : nullptr;
}

rpc::StreamReceiver* Acceptor::on_call(rpc::StreamCall& call, Lane lane) {
  const std::optional<Hello> hello = let_in(call);
  if (!hello) return nullptr;
  const Key key = key_of(*hello, lane);
  if (const auto older = incoming_.find(key); older != incoming_.end()) {
    world_.observer.reached(base::Mark::lane_opened_anew);
    end(*older->second, rpc::StatusCode::aborted, "replaced by a newer connection");
  }
  std::unique_ptr<Incoming>& incoming = incoming_[key];
  if (lane == Lane::snapshots) {
    incoming = std::make_unique<SnapshotReceiver>(*this, call, *hello);
  } else {
    incoming = std::make_unique<MessageReceiver>(*this, call, *hello, lane);
  }
  if (lane == Lane::control && hello->reverse != Reverse::used) owner_.on_called(hello->from);
  return incoming.get();
}

// --- connections that others make for this member --------------------------------------------------------

const Incoming* Acceptor::find(base::MemberId member) const {
  const auto found = incoming_.find({member, Lane::control, false});
  return found == incoming_.end() ? nullptr : found->second.get();
}

bool Acceptor::is_helped_by(base::MemberId member) const {
  const Incoming* const incoming = find(member);
  return incoming != nullptr && incoming->hello().reverse == Reverse::offered;
}

void Acceptor::want_connections(base::MemberId from, bool wants) {
  if (wants == wants_connections(from)) return;
  if (wants) wanted_from_.insert(from);
  else wanted_from_.erase(from);
  const auto incoming = incoming_.find({from, Lane::control, false});
  if (incoming != incoming_.end()) incoming->second->tell();
}

// --- who is not let in ------------------------------------------------------------------------------------

void Acceptor::turn_away(rpc::StreamCall& call, base::MemberId from, rpc::StatusCode code, const std::string& why) {
  complain(call, from, why);
  call.finish({code, why});
}

void Acceptor::end(Incoming& incoming, rpc::StatusCode code, const std::string& why) {
  const bool is_bad = code == rpc::StatusCode::invalid_argument || code == rpc::StatusCode::data_loss || code == rpc::StatusCode::internal;
  if (is_bad) complain(incoming.call(), incoming.from(), why);
  incoming.call().finish({code, why});
  forget(incoming);
}

void Acceptor::forget(Incoming& incoming) {
  const std::size_t count = incoming_.erase(key_of(incoming.hello(), incoming.lane()));
  ASSERT(count == 1);
}

// A member receives one snapshot at a time. A deposed leader that hangs, or has lost power, would keep that place until its timeout.
void Acceptor::end_snapshots_before(base::Term term) {
  for (auto next = incoming_.begin(); next != incoming_.end();) {
    Incoming& incoming = *(next++)->second;
    if (incoming.awaits_snapshot_before(term)) end(incoming, rpc::StatusCode::aborted, "a later leader offers its snapshot");
  }
}

void Acceptor::on_sense(Incoming& incoming) {
  incoming.on_sense();
  complaints_.erase(incoming.from());
}

// Once until it changes, or until the caller has said something sensible: a misled member calls again and again.
void Acceptor::complain(const rpc::CallContext& call, base::MemberId from, const std::string& why) {
  if (complaints_.size() >= kStrangersMax && complaints_.count(from) == 0) complaints_.clear();
  std::string& said = complaints_[from];
  if (said == why) return;
  said = why;
  const std::string peer = base::to_text(from);
  const std::string address = call.peer_text();
  world_.observer.log(io::Level::warn, "rejected a peer connection",
                      {{"peer", std::string_view(peer)}, {"address", std::string_view(address)}, {"error", std::string_view(why)}});
}

}  // namespace peer

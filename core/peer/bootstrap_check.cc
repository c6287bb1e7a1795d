#include "core/peer/bootstrap_check.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/peer/connection_log.h"
#include "io/address.h"

namespace peer::inline lockstep_internal {

namespace {

constexpr base::Duration kBootstrapRequestTimeout = std::chrono::seconds(5);
constexpr base::Duration kBootstrapRetryInterval = std::chrono::milliseconds(250);
constexpr base::Duration kBootstrapObjectionTimeout = std::chrono::seconds(1);
constexpr base::Duration kBootstrapFirstWarning = std::chrono::milliseconds(500);
constexpr base::Duration kBootstrapWarningInterval = std::chrono::seconds(30);

constexpr std::string_view kAlreadyBootstrapped = " has already been bootstrapped: its data directory is empty, but ";

}  // namespace

base::Error already_bootstrapped(base::MemberId member, std::string_view evidence) {
  std::string text = "member " + base::to_text(member);
  text.append(kAlreadyBootstrapped).append(evidence);
  return {base::Code::invalid, text + ". Restore its data directory, or remove it from the cluster and add it as a new member."};
}

bool is_already_bootstrapped(const base::Error& error) { return error.detail.find(kAlreadyBootstrapped) != std::string::npos; }

std::string encode_bootstrap_request(const Hello& hello) {
  std::string bytes;
  base::ByteWriter writer(bytes);
  for (const std::uint64_t id : {hello.cluster.value(), hello.from.value(), hello.to.value()}) writer.u64(id);
  return bytes;
}

std::optional<Hello> decode_bootstrap_request(std::string_view bytes) {
  base::ByteReader reader(bytes);
  Hello hello;
  hello.cluster = base::ClusterId(reader.u64());
  hello.from = base::MemberId(reader.u64());
  hello.to = base::MemberId(reader.u64());
  return reader.ok() ? std::optional(std::move(hello)) : std::nullopt;
}

BootstrapCheck::BootstrapCheck(const io::World& world, const Identity& identity, const raft::Configuration& configuration,
                               const BootstrapOptions& options, io::Completion& done)
    : world_(world), identity_(identity), history_(options.history), done_(done), warn_at_(world.clock.now() + kBootstrapFirstWarning) {
  for (const raft::Member& member : configuration.members) {
    if (member.is_learner && !options.is_joining) learners_.insert(member.id);
  }
  needed_ = options.is_joining ? 1 : configuration.voter_count() / 2 + learners_.count(identity.self);
  PeerQuestionListener& listener = *this;
  for (const auto& [peer, addresses] : options.members) {
    if (peer == identity.self) continue;
    for (const io::Address& address : addresses) {
      targets_.push_back({peer, address, std::make_unique<PeerQuestion>(world, std::vector{address}, listener), false, {}});
    }
  }
  world_.clock.arm(*this, world_.clock.now());
}

BootstrapCheck::~BootstrapCheck() { world_.clock.disarm(*this); }

bool BootstrapCheck::has_majority() const {
  const auto votes = [this](base::MemberId peer) { return !learners_.contains(peer); };
  return static_cast<std::size_t>(std::count_if(confirmed_.begin(), confirmed_.end(), votes)) >= needed_;
}

bool BootstrapCheck::is_asking() const {
  return std::any_of(targets_.begin(), targets_.end(),
                     [this](const Target& target) { return target.question->is_asking() && !confirmed_.contains(target.peer); });
}

void BootstrapCheck::send_request(Target& target) const {
  target.is_in_fallback = false;
  const Hello hello{kProtocolVersion, identity_.cluster, identity_.self, target.peer};
  target.question->ask(kBootstrapPath, kBootstrapRequestTimeout, encode_bootstrap_request(hello));
}

void BootstrapCheck::on_timer() {
  const base::Instant now = world_.clock.now();
  if (seen_by_ != base::MemberId::none) {
    return done_.complete(base::fail(already_bootstrapped(identity_.self, "member " + base::to_text(seen_by_) + " has seen it running")));
  }
  if (!objections_until_) {
    for (Target& target : targets_) {
      if (!target.question->is_asking() && !confirmed_.contains(target.peer)) send_request(target);
    }
    if (has_majority()) objections_until_ = now + kBootstrapObjectionTimeout;
  }
  if (objections_until_) {
    if (!is_asking() || now >= *objections_until_) return done_.complete({});
    return world_.clock.arm(*this, *objections_until_);
  }
  world_.clock.arm(*this, now + kBootstrapRetryInterval);
  if (now < warn_at_) return;
  warn_at_ = now + kBootstrapWarningInterval;
  world_.observer.log(io::Level::warn, "the data directory is empty; waiting for other members to confirm that this member is new",
                      {{"confirmed", static_cast<std::int64_t>(confirmed_.size())}, {"needed", static_cast<std::int64_t>(needed_)}});
}

// Every decision is made in on_timer(), so that `done_` has a turn of its own.
void BootstrapCheck::schedule() {
  if (seen_by_ != base::MemberId::none || has_majority()) world_.clock.arm(*this, world_.clock.now());
}

void BootstrapCheck::on_report(base::MemberId peer, bool has_seen) {
  constexpr std::size_t kConfirmedMax = 256;  // callers choose their IDs
  if (has_seen) seen_by_ = peer;
  else if (confirmed_.size() < kConfirmedMax) confirmed_.insert(peer);
  schedule();
}

void BootstrapCheck::on_peer_answer(PeerQuestion& question, std::optional<std::string> response) {
  const auto target = std::find_if(targets_.begin(), targets_.end(), [&](const Target& one) { return one.question.get() == &question; });
  ASSERT(target != targets_.end());
  if (!target->is_in_fallback) {
    if (response == kBootstrapSeen || response == kBootstrapNeverSeen) return on_report(target->peer, response == kBootstrapSeen);
    return on_failure(*target);
  }
  if (response && history_->has_run(identity_.self, *response)) return on_report(target->peer, true);
  schedule();
}

void BootstrapCheck::on_failure(Target& target) {
  const rpc::Status status = target.question->last_status();
  const bool is_refused = status.code == rpc::StatusCode::failed_precondition;
  if (std::exchange(target.logged_error, status.message) != status.message) {
    const std::string peer = base::to_text(target.peer);
    const std::string address = io::to_text(target.address);
    world_.observer.log(
        io::Level::warn, is_refused ? "peer rejected the connection" : "peer is unreachable",
        {{"peer", std::string_view(peer)}, {"address", std::string_view(address)}, {"error", std::string_view(status.message)}});
    log_if_other_cluster(world_.observer, {kProtocolVersion, identity_.cluster, identity_.self, target.peer}, status.message);
  }
  if (history_ != nullptr && is_refused) {
    target.is_in_fallback = true;
    return target.question->ask(history_->fallback_path(), kBootstrapRequestTimeout);
  }
  schedule();
}

}  // namespace peer

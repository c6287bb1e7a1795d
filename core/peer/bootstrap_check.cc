#include "core/peer/bootstrap_check.h"

#include <algorithm>
#include <ranges>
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
constexpr base::Duration kFoundingResponseTimeout = std::chrono::seconds(2);

constexpr std::string_view kAlreadyBootstrapped = " has already been bootstrapped: its data directory is empty, but ";

std::optional<BootstrapReport> parse_report(const std::optional<std::string>& response) {
  using enum BootstrapReport;
  for (const BootstrapReport report : {seen, never_seen, empty, closed}) {
    if (response == to_text(report)) return report;
  }
  return std::nullopt;
}

}  // namespace

std::string_view to_text(BootstrapReport report) {
  switch (report) {
    case BootstrapReport::seen: return "seen";
    case BootstrapReport::never_seen: return "never";
    case BootstrapReport::empty: return "empty";
    case BootstrapReport::closed: return "closed";
  }
  std::unreachable();
}

base::Error already_bootstrapped(base::MemberId member, std::string_view evidence) {
  std::string text = "member " + base::to_text(member);
  text.append(kAlreadyBootstrapped).append(evidence);
  text +=
      ". Mount its data directory, but never an older copy. If that is lost, remove the member and add it as a new one, or, if a "
      "majority is lost, start a survivor with --force-new-cluster.";
  return {base::Code::invalid, text};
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
    : world_(world),
      identity_(identity),
      history_(options.history),
      is_strict_(options.is_strict),
      awaits_founding_(options.awaits_founding()),
      done_(done),
      warn_at_(world.clock.now() + kBootstrapFirstWarning) {
  for (const raft::Member& member : configuration.members) {
    if (member.is_learner && !options.is_joining) learners_.insert(member.id);
  }
  needed_ = options.is_joining ? 1 : configuration.voter_count() / 2 + learners_.count(identity.self);
  for (const auto& [peer, addresses] : options.members) {
    if (peer == identity.self) continue;
    for (const io::Address& address : addresses) {
      targets_.push_back({peer,
                          address,
                          std::make_unique<PeerQuestion>(world, std::vector{address}, io::call_to<&BootstrapCheck::on_peer_answer>(this)),
                          false,
                          {}});
    }
  }
  world_.clock.arm(timer_, world_.clock.now());
}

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
    return finish(base::fail(already_bootstrapped(identity_.self, "member " + base::to_text(seen_by_) + " has seen it running")));
  }
  if (awaits_founding_) return await_founding();
  if (!objections_until_) {
    for (Target& target : targets_) {
      if (!target.question->is_asking() && !confirmed_.contains(target.peer)) send_request(target);
    }
    if (has_majority()) objections_until_ = now + kBootstrapObjectionTimeout;
  }
  if (objections_until_) {
    if (!is_asking() || now >= *objections_until_) return done_.complete({});
    return world_.clock.arm(timer_, *objections_until_);
  }
  world_.clock.arm(timer_, now + kBootstrapRetryInterval);
  if (now < warn_at_) return;
  warn_at_ = now + kBootstrapWarningInterval;
  world_.observer.log(io::Level::warn, "the data directory is empty; waiting for other members to confirm that this member is new",
                      {{"confirmed", static_cast<std::int64_t>(confirmed_.size())}, {"needed", static_cast<std::int64_t>(needed_)}});
}

void BootstrapCheck::found(FoundingCallback done) {
  ASSERT(awaits_founding_);
  if (operators_.empty()) {
    reports_.clear();
    refuses_operators_at_ = world_.clock.now() + kFoundingResponseTimeout;
  }
  operators_.push_back(std::move(done));
  world_.clock.arm(timer_, world_.clock.now());
}

// The members without a report, each with its last error.
std::string BootstrapCheck::unconfirmed_text() const {
  std::string text;
  for (const Target& target : targets_) {
    if (reports_.contains(target.peer)) continue;
    text += (text.empty() ? "" : ", ") + io::to_text(target.address);
    if (!target.logged_error.empty()) text += " (" + target.logged_error + ")";
  }
  return text;
}

void BootstrapCheck::await_founding() {
  const base::Instant now = world_.clock.now();
  const std::string unconfirmed = unconfirmed_text();
  const auto has_data = [this](const Target& one) {
    return reports_.contains(one.peer) && reports_.at(one.peer) != BootstrapReport::empty;
  };
  if (const auto holder = std::ranges::find_if(targets_, has_data); holder != targets_.end()) {
    answer_operators(base::fail(base::Code::invalid, "the member at " + io::to_text(holder->address) + " has data"));
  } else if (!unconfirmed.empty() && now >= refuses_operators_at_) {
    answer_operators(base::fail(base::Code::unavailable, "these members have not confirmed that they are empty: " + unconfirmed));
  }

  const bool can_join = std::ranges::contains(reports_ | std::views::values, BootstrapReport::never_seen);
  if (unconfirmed.empty() && (can_join || !operators_.empty())) return finish({});

  for (Target& target : targets_) {
    if (!target.question->is_asking()) send_request(target);
  }
  world_.clock.arm(timer_, now + kBootstrapRetryInterval);
  if (now < warn_at_) return;
  warn_at_ = now + kBootstrapWarningInterval;
  world_.observer.log(io::Level::warn, kAwaitsFoundingText, {{"silent-members", std::string_view(unconfirmed)}});
}

void BootstrapCheck::answer_operators(const base::Status& result) {
  for (const FoundingCallback& done : std::exchange(operators_, {})) done(result);
}

void BootstrapCheck::finish(const base::Status& status) {
  if (status && !operators_.empty()) world_.observer.log(io::Level::info, "founding the cluster, because all its members are empty");
  answer_operators(status);
  done_.complete(status);
}

// Every decision is made in on_timer(), so that `done_` has a turn of its own.
void BootstrapCheck::schedule() {
  if (seen_by_ != base::MemberId::none || (!awaits_founding_ && has_majority())) world_.clock.arm(timer_, world_.clock.now());
}

void BootstrapCheck::on_report(base::MemberId peer, BootstrapReport report) {
  constexpr std::size_t kConfirmedMax = 256;  // callers choose their IDs
  const bool confirms = !is_strict_ || report == BootstrapReport::never_seen;
  if (report == BootstrapReport::seen) seen_by_ = peer;
  else if (confirms && confirmed_.size() < kConfirmedMax) confirmed_.insert(peer);

  if (awaits_founding_ && std::ranges::contains(targets_, peer, &Target::peer)) {
    const bool is_news = !reports_.contains(peer) || reports_.at(peer) != report;
    reports_[peer] = report;
    if (is_news) world_.clock.arm(timer_, world_.clock.now());
  }
  schedule();
}

void BootstrapCheck::on_peer_answer(PeerQuestion& question, std::optional<std::string> response) {
  const auto target = std::find_if(targets_.begin(), targets_.end(), [&](const Target& one) { return one.question.get() == &question; });
  ASSERT(target != targets_.end());
  if (!target->is_in_fallback) {
    if (const std::optional<BootstrapReport> report = parse_report(response)) return on_report(target->peer, *report);
    return on_failure(*target);
  }
  if (response && history_->has_run(identity_.self, *response)) return on_report(target->peer, BootstrapReport::seen);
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

#include "sim/etcd/lease/lessee.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/api/lease.pb.h"
#include "core/base/assert.h"
#include "core/node/parse.h"
#include "sim/etcd/text/answer_text.h"
#include "sim/node/client/outcome.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::array<std::string_view, 5> kLeasePaths = {"/etcdserverpb.Lease/LeaseGrant", "/etcdserverpb.Lease/LeaseKeepAlive",
                                                         "/etcdserverpb.Lease/LeaseTimeToLive", "/etcdserverpb.Lease/LeaseLeases",
                                                         "/etcdserverpb.Lease/LeaseRevoke"};  // by LeaseAsked
constexpr base::Duration kTryAgainDelay = std::chrono::milliseconds(50);
constexpr base::Duration kLookAtLeast = std::chrono::minutes(1);
constexpr std::uint32_t kFirstRequest = 1'000'000;  // numbers that no line has

ServerChoiceOptions servers_of(const LesseeOptions& options, std::string_view first_draw, std::string_view next_draw) {
  return {options.servers, options.faults_until, options.broken, first_draw, next_draw};
}

// As etcd's clients have it.
base::Duration usual_interval(const GrantedLease& lease) { return base::Duration(std::chrono::seconds(lease.ttl)) / 3; }

}  // namespace

Lessee::Lessee(const io::World& world, LesseeOptions options, const std::vector<ScheduledLeaseLine>& lines, LeaseBook& book, KvOracle& answers,
               LeaseOracle& oracle, bool& is_finished)
    : world_(world), options_(std::move(options)), book_(book), answers_(answers), oracle_(oracle), is_finished_(is_finished),
      caller_(world, servers_of(options_, "lessee-server", "lessee-next-server"), options_.request_timeout, options_.waits()),
      renewer_(world, options_.client, options_.library, servers_of(options_, "renewer-server", "renewer-next-server"), oracle, *this,
               options_.machines) {
  std::vector<ScheduledLeaseLine> sorted = lines;
  std::stable_sort(sorted.begin(), sorted.end(), [](const ScheduledLeaseLine& a, const ScheduledLeaseLine& b) { return a.at < b.at; });
  lines_.assign(sorted.begin(), sorted.end());
  is_finished_ = lines_.empty();
}

// --- what it does -----------------------------------------------------------------------------------

void Lessee::go_on() {
  if (now() >= options_.faults_until && !std::exchange(has_seen_calm_, true)) {
    caller_.on_calm();
    renewer_.on_calm();
  }
  for (const ScheduledLeaseLine& line : std::exchange(waiting_, {})) do_line(line);
  while (!lines_.empty() && now() >= lines_.front().at) {
    const ScheduledLeaseLine line = std::move(lines_.front());
    lines_.pop_front();
    if (options_.listener != nullptr) options_.listener->on_asked(name_of(line), to_text(line.line));
    if (is_of_calm(line)) owed_.insert(line.number);
    if (line.line.kind == LeaseLineKind::lock) grant(line);
    do_line(line);
  }
  base::Instant next = world_.clock.now() + (waiting_.empty() ? kLookAtLeast : kTryAgainDelay);
  if (!lines_.empty()) next = std::min(next, base::Instant(lines_.front().at));
  if (!has_seen_calm_) next = std::min(next, base::Instant(options_.faults_until));
  world_.clock.arm(timer_, next);
}

void Lessee::do_line(const ScheduledLeaseLine& scheduled) {
  const LeaseLine& line = scheduled.line;
  switch (line.kind) {
    case LeaseLineKind::grant: return grant(scheduled);
    case LeaseLineKind::list: return list(scheduled);
    case LeaseLineKind::stall:
      renewer_.stall(line.lasting);
      return finish(scheduled.number, OperationEnd::answered, "stops renewing for a while");
    case LeaseLineKind::move:
      caller_.go_elsewhere();
      renewer_.go_elsewhere();
      return finish(scheduled.number, OperationEnd::answered, "switched to another member");
    case LeaseLineKind::keep:
    case LeaseLineKind::drop:
    case LeaseLineKind::put:
    case LeaseLineKind::look:
    case LeaseLineKind::revoke:
    case LeaseLineKind::lock: break;
  }
  const auto lease = book_.find(line.kind == LeaseLineKind::lock ? name_of(scheduled) : line.lease);
  if (lease == book_.end()) return finish(scheduled.number, OperationEnd::refused, "there is no such lease");
  if (!lease->second) return waiting_.push_back(scheduled);
  do_with(scheduled, *lease->second);
}

void Lessee::do_with(const ScheduledLeaseLine& scheduled, const GrantedLease& lease) {
  const LeaseLine& line = scheduled.line;
  switch (line.kind) {
    case LeaseLineKind::keep:
      keeping_.insert_or_assign(line.lease, scheduled);
      return renewer_.keep(line.lease, lease, {scheduled.number, line.every > base::Duration::zero() ? line.every : usual_interval(lease), line.late});
    case LeaseLineKind::drop:
      renewer_.drop(line.lease);
      if (const auto kept = keeping_.find(line.lease); kept != keeping_.end()) {
        finish(kept->second.number, OperationEnd::unknown, "dropped before the first renewal");
        keeping_.erase(kept);
      }
      return finish(scheduled.number, OperationEnd::answered, "stopped renewing");
    case LeaseLineKind::put: return put(scheduled, lease);
    case LeaseLineKind::look: return look(scheduled, lease);
    case LeaseLineKind::revoke: return revoke(scheduled, lease);
    case LeaseLineKind::lock: {
      LockClient& client = *this;
      renewer_.keep(name_of(scheduled), lease, {scheduled.number, usual_interval(lease), {}});
      locks_.emplace_back(world_, line, name_of(scheduled), lease, client, oracle_.locks(), oracle_.lines());
      return locks_.back().start();
    }
    case LeaseLineKind::grant:
    case LeaseLineKind::list:
    case LeaseLineKind::stall:
    case LeaseLineKind::move: break;
  }
  ASSERT(false && "of no lease");
}

void Lessee::finish(std::uint32_t line, OperationEnd end, const std::string& how) {
  owed_.erase(line);
  is_finished_ = lines_.empty() && owed_.empty();
  if (options_.listener != nullptr) options_.listener->on_ended({options_.client, line}, end, how);
}

void Lessee::do_soon(const ScheduledLeaseLine& scheduled) {
  waiting_.push_back(scheduled);
  world_.clock.arm(timer_, world_.clock.now() + kTryAgainDelay);
}

// --- requests ---------------------------------------------------------------------------------------

// `judge` has the question and its answer.
template <typename Response, typename Request, typename Judge>
void Lessee::ask(const ScheduledLeaseLine& scheduled, LeaseAsked what, std::int64_t lease, const Request& request, Judge judge) {
  const LeaseQuestion question = oracle_.ask(name_of(scheduled), what, lease, now());
  const std::string_view path = kLeasePaths[static_cast<std::size_t>(what)];
  caller_.ask(path, request.SerializeAsString(), [this, scheduled, path, question, judge](const rpc::Status& status, std::string_view answer) {
    if (status.code != rpc::StatusCode::ok) {
      oracle_.on_error(question, status);
      return on_error(scheduled, status);
    }
    Response response;
    if (!node::parse(response, answer)) return oracle_.accuse(question, LeaseGuarantee::answered, "the response cannot be parsed");
    judge(question, response);
    if (scheduled.line.kind != LeaseLineKind::lock) finish(scheduled.number, OperationEnd::answered, answer_words(path, answer));
  });
}

// What was asked in the calm is asked until somebody answers.
void Lessee::on_error(const ScheduledLeaseLine& scheduled, const rpc::Status& status) {
  const LeaseLineKind kind = scheduled.line.kind;
  if (kind != LeaseLineKind::lock && is_of_calm(scheduled) && is_no_answer(status)) return do_soon(scheduled);
  if (kind == LeaseLineKind::grant || kind == LeaseLineKind::lock) book_.erase(name_of(scheduled));
  if (kind == LeaseLineKind::lock) return;  // which still waits for its lease, and finds none
  finish(scheduled.number, meaning_of(status) == ErrorMeaning::unknown ? OperationEnd::unknown : OperationEnd::refused, rpc::to_text(status));
}

void Lessee::grant(const ScheduledLeaseLine& scheduled) {
  const OperationName name = name_of(scheduled);
  const std::int64_t ttl = scheduled.line.ttl;
  book_[name].reset();
  wishes_.insert_or_assign(name, scheduled);
  etcdserverpb::LeaseGrantRequest request;
  request.set_ttl(ttl);
  request.set_id(scheduled.line.id);
  ask<etcdserverpb::LeaseGrantResponse>(scheduled, LeaseAsked::grant, request.id(), request, [this, name, ttl](const auto& question, const auto& response) {
    oracle_.on_granted(question, ttl, response);
    book_[name] = GrantedLease{response.id(), response.ttl(), oracle_.good_until(question.at, response.ttl())};
  });
}

void Lessee::look(const ScheduledLeaseLine& scheduled, const GrantedLease& lease) {
  const bool keys = scheduled.line.keys;
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(lease.id);
  request.set_keys(keys);
  ask<etcdserverpb::LeaseTimeToLiveResponse>(scheduled, LeaseAsked::look, lease.id, request, [this, keys](const auto& question, const auto& response) {
    oracle_.on_sampled(question, keys, response, now());
  });
}

void Lessee::list(const ScheduledLeaseLine& scheduled) {
  const etcdserverpb::LeaseLeasesRequest request;
  ask<etcdserverpb::LeaseLeasesResponse>(scheduled, LeaseAsked::list, 0, request, [this](const auto& question, const auto& response) {
    oracle_.on_listed(question, response);
  });
}

void Lessee::revoke(const ScheduledLeaseLine& scheduled, const GrantedLease& lease) {
  oracle_.locks().on_ended(scheduled.line.lease);
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(lease.id);
  ask<etcdserverpb::LeaseRevokeResponse>(scheduled, LeaseAsked::revoke, lease.id, request, [this](const auto& question, const auto&) {
    oracle_.on_revoked(question);
  });
}

void Lessee::put(const ScheduledLeaseLine& scheduled, const GrantedLease& lease) {
  KvOperation put;
  put.kind = OperationKind::put;
  put.key = scheduled.line.key;
  put.value_bytes = scheduled.line.value_bytes;
  put.lease = lease.id;
  ask_kv(put, [this, scheduled](const rpc::Status& status, std::string_view) {
    if (status.code != rpc::StatusCode::ok) return on_error(scheduled, status);
    finish(scheduled.number, OperationEnd::answered, "put");
  });
}

void Lessee::ask_kv(const KvOperation& operation, Caller::Then then) {
  const Request request = answers_.send(options_.client, kFirstRequest + requests_++, operation);
  caller_.ask(request.wire.path, request.wire.bytes, [this, request, then = std::move(then)](const rpc::Status& status, std::string_view answer) {
    status.code == rpc::StatusCode::ok ? answers_.on_answer(request, answer) : answers_.on_error(request, status);
    then(status, answer);
  });
}

// --- what it keeps ------------------------------------------------------------------------------------

void Lessee::on_renewed(const OperationName& lease, base::Duration asked) {
  const auto kept = keeping_.find(lease);
  if (kept != keeping_.end()) {
    finish(kept->second.number, OperationEnd::answered, "renewed");
    keeping_.erase(kept);
  }
  for (LockAttempt& attempt : locks_) {
    if (attempt.lease() == lease) attempt.on_renewed(asked);
  }
}

// In the calm it wants one that lasts: a group that had no leader for long may have cost it the first.
void Lessee::on_lost(const OperationName& lease) {
  const auto kept = keeping_.find(lease);
  if (kept == keeping_.end()) return;
  const ScheduledLeaseLine line = kept->second;
  keeping_.erase(kept);
  const auto wish = wishes_.find(lease);
  if (!is_of_calm(line) || wish == wishes_.end()) return finish(line.number, OperationEnd::refused, "the lease is gone");
  grant(wish->second);
  do_soon(line);
}

void Lessee::on_lock_over(const OperationName& lease, bool had) {
  renewer_.drop(lease);
  finish(lease.number, had ? OperationEnd::answered : OperationEnd::refused, had ? "held the lock for a while" : "did not acquire the lock");
}

}  // namespace sim::etcd

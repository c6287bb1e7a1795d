#include "core/archive/archiver.h"

#include <algorithm>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/node/errors.h"
#include "core/node/log/log_api.h"
#include "core/node/parse.h"
#include "io/address.h"

namespace archive::inline lockstep_internal {

namespace {

constexpr base::Duration kTickInterval = std::chrono::seconds(1);
constexpr base::Duration kRetryDelay = std::chrono::milliseconds(500);  // after the disk or all members have failed
constexpr base::Duration kUpkeepInterval = std::chrono::hours(1);
constexpr base::Duration kWarningInterval = std::chrono::seconds(10);

}  // namespace

Archiver::Archiver(const io::World& world, ArchiverOptions options, OnRefused on_refused)
    : world_(world),
      options_(std::move(options)),
      on_refused_(on_refused),
      writer_(world_, options_.files, [this](const base::Error& error) { on_disk_error(error); }) {
  ASSERT(!options_.members.empty());
  continue_after({});
  world_.clock.arm(ticker_, world_.clock.now() + kTickInterval);
}

void Archiver::stop(io::Completion& done) {
  stopped_ = &done;
  timer_.disarm();
  ticker_.disarm();
  disconnect();
  writer_.submit([](Writer& writer) { return writer.is_open() ? writer.seal() : base::Status(); }, [this] { stopped_->complete({}); });
}

void Archiver::continue_after(base::Duration delay) {
  if (stopped_ == nullptr) world_.clock.arm(timer_, world_.clock.now() + delay);
}

// The last entries must be sealed also when the cluster is gone.
void Archiver::tick() {
  world_.clock.arm(ticker_, world_.clock.now() + kTickInterval);
  if (!writer_.is_open()) return;

  const base::WallTime now = world_.clock.wall_now();
  writer_.submit([now](Writer& writer) { return writer.seal_if_due(now); });
  writer_.submit([](Writer& writer) { return writer.check_presence(); }, [this] { continue_upkeep(); });
  if (world_.clock.now() - upkeep_begun_at_ < kUpkeepInterval) return;
  upkeep_begun_at_ = world_.clock.now();
  writer_.submit([now](Writer& writer) { return writer.begin_upkeep(now); });
}

// One step is queued at a time, so the log waits for at most one.
void Archiver::continue_upkeep() {
  note_damage();
  if (stopped_ != nullptr || !position().has_upkeep || std::exchange(is_upkeep_queued_, true)) return;
  writer_.submit([](Writer& writer) { return writer.continue_upkeep(); },
                 [this] {
                   is_upkeep_queued_ = false;
                   continue_upkeep();
                 });
}

void Archiver::note_damage() {
  if (position().damage.empty() || position().damage == logged_damage_) return;
  logged_damage_ = position().damage;
  ++counts_.damaged_files;
  world_.observer.log(io::Level::error,
                      "a file of the archive is damaged or missing; `lockstep archive verify` shows which points are lost",
                      {{"error", logged_damage_}});
}

void Archiver::on_timer() {
  if (!writer_.is_open()) {
    const auto open = [now = world_.clock.wall_now()](Writer& writer) { return writer.open(now); };
    return writer_.submit(open, [this] {
      complete_until_ = std::min(std::max(complete_until_, position().last_time), world_.clock.wall_now());
      continue_upkeep();
      continue_after({});
    });
  }
  if (!base_error_.empty()) return on_member_error(std::exchange(base_error_, {}), false);
  // One member's clock may be the wrong one, and a member with the CORRUPT alarm reports no hashes. If no member is better, the archiver
  // stays where it is, because the entries are sound.
  const bool prefers_another = is_disputed() || is_member_corrupt_;
  if (prefers_another && is_linearizable_ && download_ == nullptr && left_count_ + 1 < options_.members.size()) {
    ++left_count_;
    disconnect();
    member_ = (member_ + 1) % options_.members.size();
  }
  if (channel_ == nullptr) {
    channel_ = std::make_unique<rpc::Channel>(world_, member(), rpc::ChannelOptions{.connect_timeout = options_.timeout}, nullptr);
    if (options_.user.empty()) credentials_.emplace();
    if (credentials_ && !options_.token.empty()) credentials_->metadata.emplace_back("token", options_.token);
  }
  if (!credentials_) return log_in();
  poll();
}

// --- requests ---------------------------------------------------------------------------------------

void Archiver::log_in() {
  etcdserverpb::AuthenticateRequest request;
  request.set_name(options_.user);
  request.set_password(options_.password);
  channel_->unary("/etcdserverpb.Auth/Authenticate", request.SerializeAsString(), {world_.clock.now() + options_.timeout, {}}, *this);
}

void Archiver::on_login(const rpc::Status& status) {
  etcdserverpb::AuthenticateResponse response;
  const bool is_needless = status.message == node::wire_error(node::ErrorId::auth_not_enabled).text;
  if (!is_needless && (status.code != rpc::StatusCode::ok || !node::parse(response, response_))) {
    const bool needs_operator = status.code == rpc::StatusCode::invalid_argument || status.code == rpc::StatusCode::unimplemented;
    return on_member_error("cannot log in as " + options_.user + ": " + to_text(status), needs_operator);
  }
  credentials_.emplace();
  if (!is_needless) credentials_->metadata.emplace_back("token", response.token());
  poll();
}

void Archiver::poll() {
  first_ = position().last.next();
  sent_at_ = world_.clock.now();
  lockstep::records::FollowRequest request;
  request.set_first(first_.value());
  request.set_linearizable(is_linearizable_);
  rpc::CallOptions options = *credentials_;
  options.deadline = world_.clock.now() + options_.timeout;
  response_.clear();
  channel_->unary(node::kFollowLogPath, request.SerializeAsString(), options, *this);
}

void Archiver::on_status(const rpc::Status& status) {
  if (!credentials_) return on_login(status);
  Response response;
  const bool has_response = status.code == rpc::StatusCode::ok && node::parse(response, response_) && response.has_source();
  // A base is safe to take only from a member that says whether it is corrupt.
  if (has_response && response.has_is_corrupt()) return on_response(response);
  if (has_response || status.code == rpc::StatusCode::unimplemented) {
    return on_member_error("the member does not serve its log; run this release of Lockstep on it, with --enable-log-api", true);
  }
  const bool is_refused = status.code == rpc::StatusCode::permission_denied || status.code == rpc::StatusCode::unauthenticated ||
                          status.code == rpc::StatusCode::invalid_argument;
  if (!is_refused) return on_member_error(to_text(status), false);
  on_member_error(to_text(status) + "; the archiver needs an administrator's --user, --cert or --auth-jwt-token, or the data directory " +
                      "of a service's member in --endpoints",
                  true);
}

// --- responses --------------------------------------------------------------------------------------

// The hash of the last entry also shows a cluster whose disks were all rolled back, which keeps its lineage.
bool Archiver::has_last_entry(const Response& response) const {
  const Position& at = position();
  const bool has_same_entry = at.last_hash == 0 || response.previous_hash() == 0 || response.previous_hash() == at.last_hash;
  return response.applied().index() >= at.last.value() && has_same_entry;
}

void Archiver::on_response(Response& response) {
  const LogSource& ours = position().source;
  const LogSource& theirs = response.source();
  if (!ours.application().empty() && !is_same_cluster(theirs, ours)) {
    return on_member_error("the member belongs to " + source_text(theirs) + ", but the archive to " + source_text(ours) +
                               "; name members of that cluster, or use a new directory",
                           true);
  }
  was_served_ = true;
  is_member_corrupt_ = response.is_corrupt();
  if (is_linearizable_) failure_count_ = 0;
  if (first_ != position().last.next()) return continue_after({});  // a base has moved the position meanwhile
  if (position().has_ended || !is_same_source(theirs, ours) || !has_last_entry(response)) {
    if (!std::exchange(is_linearizable_, true)) return continue_after({});
    cancel_base();
    awaited_.reset();
    next_base_at_ = {};
    const io::Level level = position().history == 0 ? io::Level::info : io::Level::warn;
    world_.observer.log(level, "beginning a new history in the archive", {{"source", source_text(theirs)}});
    const auto id = static_cast<std::uint32_t>(1 + io::below(world_.random.draw("archive ID", {counts_.disk_errors}), kArchiveIdMax));
    LogSource next = theirs;
    next.set_went_back(is_same_source(theirs, ours) && (ours.went_back() || !has_last_entry(response)));
    return writer_.submit([next, id](Writer& writer) { return writer.begin_history(next, id); }, [this] { continue_after({}); });
  }
  if (position().last == base::LogIndex() || response.first_retained() > first_.value()) return on_entries_dropped(response);
  // A member that is stuck before the dropped entries has dropped none, but will never serve them.
  if (is_linearizable_ || !response.entries().empty()) members_to_ask_.reset();
  is_detached_ = false;
  take_base_if_due(response);
  append(response);
}

void Archiver::on_entries_dropped(const Response& response) {
  if (!members_to_ask_) members_to_ask_ = position().last == base::LogIndex() ? 0 : options_.members.size() - 1;
  if (*members_to_ask_ > 0) return on_member_error("the member no longer has entry " + to_text(first_), false);
  const base::LogIndex base_index(position().base.index());
  is_detached_ = base_index < first_;
  is_detached_ ? take_base_if_due(response) : skip_to(base_index);
  is_linearizable_ = true;
  continue_after(options_.poll_interval);
}

void Archiver::skip_to(base::LogIndex index) {
  is_detached_ = false;
  members_to_ask_.reset();
  const base::LogIndex last = position().last;
  if (last != base::LogIndex()) {
    ++counts_.gaps;
    world_.observer.log(io::Level::warn, "the members have dropped entries before they were archived; no point in this gap can be restored",
                        {{"first-index", to_text(last.next())}, {"last-index", to_text(index)}});
  }
  writer_.submit([index](Writer& writer) { return index > writer.position().last ? writer.skip_to(index) : base::Status(); });
}

void Archiver::append(Response& response) {
  Batch batch;
  batch.mutable_entries()->Swap(response.mutable_entries());
  *batch.mutable_applied() = response.applied();
  batch.set_received_at(world_.clock.wall_now().nanoseconds);
  const base::WallTime sent_at{batch.received_at() - (world_.clock.now() - sent_at_).count()};
  const std::int64_t member_time = response.wall_time() > 0 ? response.wall_time() : batch.received_at();
  clock_offset_ = base::Duration(member_time - std::clamp(member_time, sent_at.nanoseconds, batch.received_at()));
  batch.set_is_disputed(is_disputed());
  if (!batch.is_disputed() && !response.is_corrupt()) left_count_ = 0;
  if (batch.is_disputed()) {
    warn("the clocks of the archiver and of a member differ, so `archive restore --time` will refuse this period; synchronize them",
         to_text(member()) + " differs by " + base::duration_text(std::chrono::abs(clock_offset_)));
  }

  const base::LogIndex applied(response.applied().index());
  if (is_linearizable_) {
    batch.set_sent_at(sent_at.nanoseconds);
    awaited_ = {applied, sent_at};
  }
  const bool is_behind = !batch.entries().empty() && first_.plus(static_cast<std::uint64_t>(batch.entries_size())) <= applied;
  // A member without a quorum can still serve what it has. Once it has, the next poll finds out whether it is current.
  const bool pauses = is_linearizable_ && !is_behind;
  is_linearizable_ = !is_behind;
  auto write = [first = first_, moved = std::move(batch)](Writer& writer) mutable {
    return first == writer.position().last.next() ? writer.append(std::move(moved)) : base::Status();
  };
  writer_.submit(std::move(write), [this, pauses] {
    if (awaited_ && awaited_->first <= position().last) complete_until_ = std::exchange(awaited_, std::nullopt)->second;
    continue_after(pauses ? options_.poll_interval : base::Duration());
  });
}

// --- bases ------------------------------------------------------------------------------------------

void Archiver::take_base_if_due(const Response& response) {
  if (download_ != nullptr || world_.clock.now() < next_base_at_) return;
  const Header& newest = position().base;
  const base::Duration age(world_.clock.wall_now().nanoseconds - newest.created_at());
  const bool is_outdated =
      is_linearizable_ && (std::chrono::abs(age) >= options_.base_interval || response.software() != newest.software());
  if (!is_detached_ && position().has_usable_base() && !is_outdated) return;
  // The base of a member that lags would be too old.
  if (!is_detached_ && response.applied().index() < position().base_needed_from.value()) return;
  world_.observer.log(io::Level::info, "taking a base", {{"member", to_text(member())}, {"software", response.software()}});
  BaseDownloadListener& listener = *this;
  download_ = std::make_unique<BaseDownload>(world_.clock, *channel_, *credentials_, response.software(), options_.files.step_bytes,
                                             writer_, listener);
}

void Archiver::on_base_begun(base::LogIndex index) {
  if (is_detached_) skip_to(index);
}

void Archiver::on_base_ended(const rpc::Status& status) {
  if (status.code == rpc::StatusCode::ok) {
    base_delay_ = {};
    continue_upkeep();
    if (!position().has_ended)
      world_.observer.log(io::Level::info, "archived a base", {{"log-index", std::to_string(position().base.index())}});
    return cancel_base();
  }
  cancel_base();
  base_error_ = "cannot take a base: " + to_text(status);
}

void Archiver::cancel_base() {
  if (download_ == nullptr) return;
  download_.reset();
  base_delay_ = std::min(std::max(2 * base_delay_, kTickInterval), options_.base_delay_max);
  next_base_at_ = world_.clock.now() + base_delay_;
}

// --- errors -----------------------------------------------------------------------------------------

void Archiver::disconnect() {
  cancel_base();
  if (channel_ != nullptr) channel_->cancel(*this);
  channel_.reset();
  credentials_.reset();
  base_error_.clear();
  is_member_corrupt_ = false;
  is_linearizable_ = false;
}

void Archiver::warn(std::string_view message, const std::string& error) {
  if (warned_at_ && world_.clock.now() < *warned_at_ + kWarningInterval) return;
  warned_at_ = world_.clock.now();
  world_.observer.log(io::Level::warn, message, {{"error", error}});
}

void Archiver::on_member_error(const std::string& why, bool needs_operator) {
  const std::string error = to_text(member()) + ": " + why;
  ++counts_.member_errors;
  refusal_count_ = needs_operator && !was_served_ ? refusal_count_ + 1 : 0;
  if (refusal_count_ == options_.members.size()) on_refused_(error);
  else if (refusal_count_ == 0) warn("cannot follow the log of a member; trying the next", error);
  // An election interrupts a poll, and must not end a download that may take longer than a leader lasts.
  const bool keeps_member = ++failure_count_ == 1 && download_ != nullptr && !channel_->is_closed();
  if (!keeps_member) {
    disconnect();
    member_ = (member_ + 1) % options_.members.size();
    if (members_to_ask_.value_or(0) > 0) --*members_to_ask_;
  }
  continue_after(failure_count_ % options_.members.size() == 0 ? kRetryDelay : base::Duration());
}

void Archiver::on_disk_error(const base::Error& error) {
  if (stopped_ != nullptr) return stopped_->complete(base::fail(error));
  ++counts_.disk_errors;
  is_upkeep_queued_ = false;
  if (error.code == base::Code::invalid && !was_served_) on_refused_(error.detail);
  warn("cannot write the archive; trying again", error.detail);
  disconnect();
  awaited_.reset();
  is_detached_ = false;
  continue_after(kRetryDelay);
}

}  // namespace archive

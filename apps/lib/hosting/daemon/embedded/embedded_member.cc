#include "apps/lib/hosting/daemon/embedded/embedded_member.h"

#include <openssl/ssl.h>
#include <sys/eventfd.h>
#include <sys/file.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <future>
#include <utility>
#include <vector>

#include "apps/lib/client/call_check.h"
#include "apps/lib/hosting/daemon/daemon.h"
#include "apps/lib/hosting/daemon/embedded/embedded_settings.h"
#include "apps/lib/hosting/daemon/process/machine.h"
#include "apps/lib/hosting/daemon/service_program.h"
#include "apps/lib/hosting/daemon/start_sequence.h"
#include "apps/lib/hosting/settings/config_file.h"
#include "apps/lib/hosting/settings/machine_memory.h"
#include "core/base/assert.h"
#include "core/service/server/application.h"
#include "io/real/errors.h"
#include "io/real/shortage.h"
#include "storage/sqlite/guest.h"

namespace lockstep::detail {

namespace {

// The member whose log or delivery function this thread runs.
thread_local const EmbeddedMember* waiting_member = nullptr;

// Also tells the watchdog which handler the loop runs.
class WatchedNotes final : public hosting::HandlerNotes {
 public:
  WatchedNotes(const EmbeddedMember& member, hosting::Watchdog& watchdog) : member_(member), watchdog_(watchdog) {}

  void enter(const service::RunningHandler& handler) override {
    HandlerNotes::enter(handler);
    if (handler.may_block) waiting_member = &member_;
    if (hosting::is_loop_thread()) watchdog_.set_handler(handler.kind, handler.name);
  }
  void leave() override {
    if (hosting::is_loop_thread()) watchdog_.set_handler({}, {});
    waiting_member = nullptr;
    HandlerNotes::leave();
  }

 private:
  const EmbeddedMember& member_;
  hosting::Watchdog& watchdog_;
};

// `lockstep member add` prints this variable.
bool is_told_to_join() {
  const char* const state = std::getenv("LOCKSTEP_INITIAL_CLUSTER_STATE");
  return state != nullptr && std::string_view(state) == "existing";
}

Error failure_of(const base::Error& error) {
  switch (error.code) {
    case base::Code::damaged: return {Code::data_loss, error.detail};
    case base::Code::invalid:
    case base::Code::not_found:
    case base::Code::unavailable: return {Code::failed_precondition, error.detail};
    case base::Code::io:
    case base::Code::no_space:
    case base::Code::not_leader:
    case base::Code::outcome_unknown:
    case base::Code::overloaded: break;
  }
  return {Code::internal, error.detail};
}

// Returns an eventfd, if the process has enough descriptors for the start of a member.
Result<io::real::Descriptor> open_event_descriptor() {
  std::array<io::real::Descriptor, 32> probes;
  for (io::real::Descriptor& probe : probes) {
    probe = io::real::Descriptor(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
    if (probe.is_open()) continue;
    return Error{Code::resource_exhausted, "cannot open a file descriptor: " + io::real::reason_text(errno) + "; raise `ulimit -n`"};
  }
  return Result<io::real::Descriptor>(std::move(probes.front()));
}

}  // namespace

MemberInfo info_of(const etcdserverpb::Member& member) {
  return {member.id(),
          member.name(),
          {member.peerurls().begin(), member.peerurls().end()},
          {member.clienturls().begin(), member.clienturls().end()},
          member.islearner()};
}

Error member_moved_from() { return client::client_error(Code::failed_precondition, "the member was moved from"); }

// --- on the program's threads -------------------------------------------------------------------------

EmbeddedMember::EmbeddedMember(MemberOptions options, ServiceFactory make_service, const Definition& definition)
    : options_(std::make_shared<const MemberOptions>(std::move(options))),
      make_service_(std::move(make_service)),
      service_(definition.name),
      version_(definition.version),
      has_authenticator_(definition.authenticator.has_value()),
      is_told_to_join_(is_told_to_join()) {}

Result<std::unique_ptr<EmbeddedMember>> EmbeddedMember::start(MemberOptions options, ServiceFactory make_service) {
  if (std::optional<Error> error = hosting::check_calling_thread()) return std::move(*error);
  if (options.open_calls_max == 0) return Error{Code::invalid_argument, "MemberOptions::open_calls_max must not be 0"};
  const base::Result<std::unique_ptr<Service>> sample = hosting::make_valid_service(make_service);
  if (!sample) return Error{Code::invalid_argument, sample.error().detail};
  hosting::open_missing_descriptors();  // or the log would go into one of the member's files
  if (!sqlite::allows_threads()) return Error{Code::failed_precondition, "a member needs threads; remove SQLITE_CONFIG_SINGLETHREAD"};
  // A member in a static variable still runs when OpenSSL would free its state.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);

  std::unique_ptr<EmbeddedMember> member(new EmbeddedMember(std::move(options), std::move(make_service), definition_of(**sample)));
  if (std::optional<Error> error = member->start_threads(definition_of(**sample))) return std::move(*error);
  {
    std::unique_lock lock(member->mutex_);
    member->stage_changed_.wait(lock, [&member] { return member->stage_ != Stage::starting; });
    if (!member->has_listened_) return *member->failure_;
  }
  return Result<std::unique_ptr<EmbeddedMember>>(std::move(member));
}

std::optional<Error> EmbeddedMember::start_threads(const Definition& definition) {
  Result<io::real::Descriptor> event = open_event_descriptor();
  if (!event) return event.error();
  queue_ = std::make_shared<hosting::CallQueue>(std::move(*event), options_->open_calls_max, options_->open_bytes_max);

  // The program's code runs with the mask that the program's own threads would inherit.
  ::pthread_sigmask(SIG_BLOCK, nullptr, &guest_.call_mask);
  callbacks_ = hosting::TaskThread::start("callbacks", guest_.call_mask);
  parser_ = hosting::TaskThread::start("responses", guest_.call_mask);
  std::optional<io::real::Thread> thread;
  if (callbacks_ != nullptr && parser_ != nullptr) {
    caller_.emplace(definition, options_->timeout, queue_, *callbacks_, *parser_, watchdog_);
    thread = io::real::try_start_thread("member", [this] { run(); });
  }
  if (!thread) return Error{Code::resource_exhausted, "cannot start a thread; raise `ulimit -u`, TasksMax or pids.max"};
  thread_ = std::move(*thread);
  return std::nullopt;
}

EmbeddedMember::~EmbeddedMember() {
  if (!thread_.joinable()) return;
  stop();
  thread_.join();
}

bool EmbeddedMember::can_wait_for_end() const { return ::getpid() == process_ && !hosting::is_loop_thread() && waiting_member != this; }

bool EmbeddedMember::is_in_own_directory(const std::filesystem::path& file) const {
  std::error_code missing;
  std::filesystem::path above = std::filesystem::canonical(std::filesystem::absolute(file, missing).parent_path(), missing);
  for (; above.has_relative_path(); above = above.parent_path()) {
    if (std::find(directories_.begin(), directories_.end(), above) != directories_.end()) return true;
  }
  return false;
}

void EmbeddedMember::stop() {
  if (::getpid() == process_) queue_->refuse_calls();
  if (!can_wait_for_end()) return;
  {
    std::unique_lock lock(mutex_);
    stage_changed_.wait(lock, [this] { return stage_ == Stage::released; });
  }
  parser_->finish();
  callbacks_->finish();
}

std::optional<Error> EmbeddedMember::wait_until_ready(std::optional<Duration> timeout) {
  if (std::optional<Error> error = hosting::check_calling_thread()) return error;
  const hosting::Deadline deadline = hosting::deadline_after(timeout.value_or(options_->timeout));
  std::unique_lock lock(mutex_);
  const auto is_settled = [this] { return stage_ >= Stage::ready; };
  if (!deadline) stage_changed_.wait(lock, is_settled);
  if (deadline && !stage_changed_.wait_until(lock, *deadline, is_settled)) {
    return client::client_error(Code::deadline_exceeded,
                                "this member is not ready; its log says whether it waits for a quorum, for "
                                "found_cluster() or for an operator");
  }
  if (stage_ == Stage::ready) return std::nullopt;
  return failure_.value_or(hosting::member_stopped());
}

base::Status EmbeddedMember::try_founding(hosting::Deadline deadline) {
  // A member that stops drops the request, and the last owner of the result then delivers it as it is.
  const auto promise = std::make_shared<std::promise<base::Status>>();
  std::future<base::Status> future = promise->get_future();
  std::shared_ptr<base::Status> result(
      new base::Status(base::fail(base::Code::invalid, hosting::member_stopped().message)),
      [promise](const base::Status* status) { promise->set_value(*std::unique_ptr<const base::Status>(status)); });
  static_cast<void>(queue_->post([this, result = std::move(result)](hosting::LoopCalls* calls) {
    if (calls != nullptr) daemon_->found([result](const base::Status& status) { *result = status; });
  }));
  if (deadline && future.wait_until(*deadline) == std::future_status::timeout)
    return base::fail(base::Code::unavailable, "not all members have responded");
  return future.get();
}

// --- on the loop's thread -----------------------------------------------------------------------------

void EmbeddedMember::run() {
  hosting::mark_loop_thread();
  io::real::wait_out_shortages();
  {
    const sqlite::GuestOfLibrary guest_of_sqlite;
    hosting::ServiceProgram program(program_invocation_short_name, service_, version_, make_service_, has_authenticator_);
    notes_ = std::make_shared<WatchedNotes>(*this, watchdog_);
    program.use_monitor(notes_);
    program.embed([this](const io::World& world, service::Options& options) {
      options.local_port = std::make_shared<service::LocalPort>(world);
      port_ = options.local_port.get();
      options.cluster_listener = this;
      options.find_function = [this](std::uint64_t id) { return functions_.find(id); };
    });
    const std::optional<Error> refusal = run_program(program);
    if (refusal) report_end(refusal);
  }
  set_stage(Stage::released);
}

// Returns an error only if it has not called report_end().
std::optional<Error> EmbeddedMember::run_program(hosting::ServiceProgram& program) {
  const hosting::Parsed<hosting::Settings> settings = hosting::read_embedded_settings(program, options_->settings);
  if (!settings) return Error{Code::invalid_argument, settings.error().text};
  if (is_told_to_join_ && !settings->is_set("initial-cluster-state")) {
    return Error{Code::invalid_argument,
                 "LOCKSTEP_INITIAL_CLUSTER_STATE says to join a cluster, but this member takes no settings from the environment, and would "
                 "found a new one; set \"initial-cluster-state\" and \"initial-cluster\" in MemberOptions::settings"};
  }
  const hosting::Host host{hosting::default_host(), hosting::machine_memory_bytes()};
  hosting::Parsed<hosting::Member> member = program.make_member(*settings, host, false);
  if (!member) return Error{Code::invalid_argument, hosting::located(member.error(), *settings).text};

  hosting::LogOptions& log = member->options.log;
  const auto write_line = [this](LogLevel level, std::string_view line) {
    if (std::exchange(waiting_member, this) == nullptr) ::pthread_sigmask(SIG_SETMASK, &guest_.call_mask, nullptr);
    options_->log(level, line);
  };
  const auto writer = hosting::open_embedded_log(*settings, log, options_->log ? write_line : decltype(MemberOptions::log)());
  if (!writer) return failure_of(writer.error());
  log.writer = *writer;
  const io::real::FatalLog thread_log(log.writer, log.format, program.name(), io::real::FatalLog::Scope::thread);
  const base::Result<hosting::MemberDirectories> directories = hosting::prepare_member(*settings, *member);
  if (!directories) return Error{Code::failed_precondition, directories.error().detail};
  for (const std::string& path : {member->options.data_directory, member->options.data_directory + "/wal"}) {
    std::error_code missing;
    directories_.push_back(std::filesystem::canonical(path, missing));
  }

  const auto deliveries = std::make_shared<std::promise<void>>();
  guest_.call_token = std::shared_ptr<void>(deliveries.get(), [deliveries](void* /*token*/) { deliveries->set_value(); });
  hosting::Handover handover;
  io::real::Thread watchdog_thread = io::real::start_thread("watchdog", [&] {
    const io::real::FatalLog own_log(log.writer, log.format, program.name(), io::real::FatalLog::Scope::thread);
    watchdog_.run();
  });
  const std::optional<Error> failure = failure_at(hosting::run_member(*settings, host, *directories, *member, handover, *this));
  watchdog_.stop();
  watchdog_thread.join();
  if (failure) io::real::log_fatal("the member has stopped", failure->message);
  report_end(failure);

  // The notes are in the directory, and a delivery function writes them too.
  guest_.call_token = nullptr;
  deliveries->get_future().wait();
  member->make_application = nullptr;
  program.use_monitor(nullptr);
  notes_ = nullptr;

  // The child of a fork() would keep the locks.
  directories->data.unlock();
  if (directories->wal.is_open()) ::flock(directories->wal.get(), LOCK_UN);
  return std::nullopt;
}

std::optional<Error> EmbeddedMember::failure_at(const hosting::MemberEnd& end) const {
  if (!end.status) return failure_of(end.status.error());
  if (end.is_removed)
    return Error{Code::not_found, "the member has been permanently removed from the cluster; move its data directory away"};
  if (!is_corrupt_) return std::nullopt;
  return Error{Code::data_loss,
               "the CORRUPT alarm names this member; remove it from the cluster, and add a new one with an empty directory"};
}

void EmbeddedMember::report_end(std::optional<Error> failure) {
  queue_->close();
  {
    const std::lock_guard lock(mutex_);
    failure_ = failure;
  }
  set_stage(Stage::ended);
  if (failure && has_listened_ && options_->on_failure) callbacks_->post_last(event(&MemberOptions::on_failure, std::move(*failure)));
}

void EmbeddedMember::set_stage(Stage stage) {
  const std::lock_guard lock(mutex_);
  stage_ = stage;
  has_listened_ = has_listened_ || stage == Stage::listening || stage == Stage::ready;
  stage_changed_.notify_all();
}

template <typename Callback, typename... Arguments>
hosting::TaskThread::Task EmbeddedMember::event(Callback MemberOptions::* callback, Arguments... arguments) const {
  return [weak = std::weak_ptr(options_), callback, ... arguments = std::move(arguments)] {
    if (const auto options = weak.lock()) (*options.*callback)(arguments...);
  };
}

template <typename Callback, typename... Arguments>
void EmbeddedMember::notify(Callback MemberOptions::* callback, Arguments... arguments) {
  if (*options_.*callback) callbacks_->post(event(callback, std::move(arguments)...));
}

void EmbeddedMember::on_starting(hosting::Daemon& daemon) {
  daemon_ = &daemon;
  calls_.emplace(daemon.world(), *queue_, *port_, has_authenticator_);
}

void EmbeddedMember::on_turn_over(hosting::Daemon& daemon) {
  constexpr Duration kStopGrace = std::chrono::seconds(1);
  if (stage_ == Stage::starting && daemon.is_listening()) set_stage(Stage::listening);
  notes_->end_caution_if_due();

  if (is_corrupt_) queue_->refuse_calls();
  if (!queue_->is_refusing() || daemon.is_ending()) return;
  // A ready member has a turn at least once in each heartbeat interval.
  if (!stop_at_) stop_at_ = hosting::deadline_after(kStopGrace);
  const bool waits_for_calls = stage_ == Stage::ready && calls_->is_busy() && std::chrono::steady_clock::now() < *stop_at_;
  if (!waits_for_calls) daemon.stop();
}

void EmbeddedMember::on_ready() {
  set_stage(Stage::ready);
  notify(&MemberOptions::on_ready);
}

void EmbeddedMember::on_ended(hosting::Daemon& daemon) {
  if (stage_ == Stage::ready) set_stage(Stage::listening);
  on_leader(base::MemberId::none, false, base::Term(leadership_.term));
  calls_->end_all(daemon.needs_restart() ? client::client_error(Code::unavailable, "this member restarts to repair itself")
                                         : hosting::member_stopped());
  calls_.reset();
  daemon_ = nullptr;
}

void EmbeddedMember::on_leader(base::MemberId leader, bool is_self, base::Term term) {
  const Leadership now{is_self, leader.value(), term.value()};
  const bool is_news = now.leader_id != leadership_.leader_id || (now.leader_id != 0 && now.term != leadership_.term);
  if (!is_news) return;
  leadership_ = now;
  notify(&MemberOptions::on_leadership, now);
}

void EmbeddedMember::on_members(const google::protobuf::RepeatedPtrField<etcdserverpb::Member>& members) {
  std::vector<MemberInfo> infos;
  for (const etcdserverpb::Member& member : members) infos.push_back(info_of(member));
  notify(&MemberOptions::on_membership, std::move(infos));
}

}  // namespace lockstep::detail

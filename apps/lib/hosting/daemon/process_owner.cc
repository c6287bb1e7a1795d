#include "apps/lib/hosting/daemon/process_owner.h"

#include <chrono>
#include <csignal>

#include "apps/lib/hosting/daemon/daemon.h"
#include "apps/lib/hosting/daemon/process/allocator_messages.h"
#include "apps/lib/hosting/daemon/process/machine.h"
#include "core/peer/protobuf_log.h"

// jemalloc reads this before main() begins. A thread of its own gives freed memory back to the kernel: for a gigabyte that takes
// long, and the loop must not wait. The definition is weak, so that a program can have its own.
extern "C" {
extern const char* malloc_conf;
[[gnu::weak]] const char* malloc_conf = "background_thread:true,max_background_threads:1";
}

namespace hosting::inline lockstep_internal {

namespace {

// By default libprotobuf writes to stderr, and may block there, for each string that is not UTF-8. The caller of the parser already reports
// that failure. Every daemon links this file; its main() may install another handler.
[[maybe_unused]] const bool kDiscardsProtobufLog = (peer::discard_protobuf_log(), true);

constinit AllocatorMessages allocator_messages;

void add_allocator_message(void* /*opaque*/, const char* text) { allocator_messages.add(text); }

}  // namespace

// jemalloc calls this instead of writing to stderr. A shared jemalloc uses this definition, even before main() begins. A static one
// replaces it with its own, so the constructor also assigns the variable.
extern "C" {
extern void (*malloc_message)(void*, const char*);
[[gnu::weak]] void (*malloc_message)(void*, const char*) = add_allocator_message;
}

ProcessOwner::ProcessOwner(const std::vector<std::string>& arguments, const LoadedLibraries& libraries, Settings& settings, Member& member,
                           Handover& handover)
    : arguments_(arguments), libraries_(libraries), settings_(settings), member_(member), handover_(handover) {
  if (malloc_message == nullptr) malloc_message = add_allocator_message;
}

void ProcessOwner::on_starting(Daemon& daemon) {
  daemon_ = &daemon;
  // Without files in the log SIGHUP ends the process, as it does etcd.
  const int reopening = has_log_files(member_.options.log) ? SIGHUP : SIGUSR1;
  io::real::SignalHandler& handler = *this;
  signals_.emplace(daemon.world().loop(), handler, std::initializer_list<int>{SIGUSR1, SIGUSR2, reopening});
  supervisor_.emplace(daemon.world().world().clock);
  if (handover_.renewals == 0) supervisor_->on_starting();
}

void ProcessOwner::on_turn_over(Daemon& daemon) {
  const std::string text = allocator_messages.take();
  if (!text.empty()) daemon.world().observer().log(io::Level::warn, "the memory allocator reports a problem", {{"error", text}});
}

void ProcessOwner::on_ready() {
  if (handover_.renewals == 0) supervisor_->on_ready();
}

// From here on a signal ends the process at once again, whatever the helper threads are doing.
void ProcessOwner::on_ended(Daemon& daemon) {
  if (daemon.is_renewal()) signals_->keep_blocked();
  signals_.reset();
  supervisor_.reset();
  daemon_ = nullptr;
}

void ProcessOwner::renew() {
  ++handover_.renewals;
  // The cluster may have grown since.
  settings_.values.erase("force-new-cluster");
  member_.config.force_new_cluster = false;
  flush_log();

  // A restart within the process needs neither the data directory's path nor the dynamic loader.
  base::Status can_execute = check_paths(*handover_.directories, member_.options.data_directory);
  if (can_execute) can_execute = libraries_.check_unchanged();
  const base::Error why_not = can_execute ? execute_again(arguments_, settings_, handover_) : can_execute.error();
  member_.options.warnings = {"restarting within the process: " + why_not.detail};
}

void ProcessOwner::on_stop_signal(int signal) {
  if (daemon_->is_ending()) {
    flush_log();
    end_by_signal(signal);
  }
  signal_ = signal;
  supervisor_->on_stopping();
  daemon_->world().observer().log(io::Level::info, "received signal; shutting down",
                                  {{"signal", std::string_view(signal == SIGINT ? "interrupt" : "terminated")}});
  daemon_->stop();
}

void ProcessOwner::on_other_signal(int signal) {
  if (signal == SIGHUP) return member_.options.log.writer->reopen();
  daemon_->set_log_level(signal == SIGUSR1 ? io::Level::debug : member_.options.log_level);
}

void ProcessOwner::flush_log() const { static_cast<void>(member_.options.log.writer->flush(std::chrono::milliseconds(200))); }

}  // namespace hosting

// An embedded member leaves its process alone.
#include <fcntl.h>
#include <sqlite3.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <exception>
#include <fstream>
#include <map>
#include <sstream>

#include "core/peer/protobuf_log.h"
#include "property_tests/process/embedded/rig.h"

// Only the object of a daemon's process defines it, which this program must not get.
extern "C" [[gnu::weak]] const char* malloc_conf;

namespace embedded {
namespace {

// The result of a query on a file of the program's own.
std::string query_own_database(const std::filesystem::path& path) {
  sqlite3* database = nullptr;
  std::string result;
  const auto on_row = [](void* out, int /*count*/, char** values, char** /*names*/) {
    *static_cast<std::string*>(out) = values[0];
    return 0;
  };
  REQUIRE(sqlite3_open(path.c_str(), &database) == SQLITE_OK);
  REQUIRE(sqlite3_exec(database, "create table if not exists t(x); insert into t values (7); select max(x) || (date() > '2000') from t",
                       on_row, &result, nullptr) == SQLITE_OK);
  result += sqlite3_memory_used() > 0 ? " with statistics" : " without statistics";
  sqlite3_close(database);
  return result;
}

template <typename Pointer>
std::string address_text(Pointer pointer) {
  return std::to_string(reinterpret_cast<std::uintptr_t>(pointer));
}

std::map<std::string, std::string> state_of_process(const Rig& rig) {
  std::map<std::string, std::string> state;
  sigset_t mask;
  ::pthread_sigmask(SIG_BLOCK, nullptr, &mask);
  for (int signal = 1; signal < 32; ++signal) {
    struct sigaction action{};
    ::sigaction(signal, nullptr, &action);
    state["signal " + std::to_string(signal)] = address_text(action.sa_handler) + (sigismember(&mask, signal) == 1 ? " blocked" : "");
  }
  const std::ifstream limits("/proc/self/limits");
  state["limits"] = (std::ostringstream() << limits.rdbuf()).str();
  state["terminate"] = address_text(std::get_terminate());
  state["own database"] = query_own_database(rig.directory / "own.db");
  state["default VFS"] = address_text(sqlite3_vfs_find(nullptr)) + " " + address_text(sqlite3_vfs_find(nullptr)->xRandomness);
  return state;
}

TEST_CASE("signal handlers, limits and the program's SQLite are the same before, during and after a member's life") {
  const Rig rig;
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const rlimit lowered{limit.rlim_max - 1, limit.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &lowered) == 0);
  const std::map<std::string, std::string> before = state_of_process(rig);
  CHECK(before.at("own database") == "71 with statistics");

  lockstep::MemberOptions options = rig.options();
  options.log = nullptr;  // the default log must not wait for SIGABRT either
  options.settings["log-level"] = "error";
  lockstep::Member member = value_of(lockstep::start<Features>(options));
  value_of(member.call<Row>("Put", row("a")).get());
  CHECK(state_of_process(rig) == before);
  member.stop();
  CHECK(state_of_process(rig) == before);
}

TEST_CASE("a program with a member keeps the log of protobuf and the settings of its allocator") {
  CHECK(&malloc_conf == nullptr);
#if GOOGLE_PROTOBUF_VERSION < 4022000
  int line_count = 0;
  static int* count = nullptr;
  count = &line_count;
  google::protobuf::LogHandler* const own = [](google::protobuf::LogLevel, const char*, int, const std::string&) { ++*count; };
  google::protobuf::LogHandler* const initial = google::protobuf::SetLogHandler(own);
  Rig().start().stop();
  static_cast<void>(row("\xff").SerializeAsString());
  CHECK((google::protobuf::SetLogHandler(initial) == own));
  CHECK(line_count == 1);
#else
  Rig().start().stop();
  CHECK(absl::MinLogLevel() == absl::LogSeverityAtLeast::kInfo);
#endif
}

TEST_CASE("no thread of a member takes a signal that the program has blocked") {
  sigset_t blocked;
  sigset_t before;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGUSR2);
  ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
  const auto mask_text = [] {
    sigset_t mask;
    ::pthread_sigmask(SIG_BLOCK, nullptr, &mask);
    return std::to_string(sigismember(&mask, SIGUSR2)) + std::to_string(sigismember(&mask, SIGTERM));
  };
  const Rig rig;
  Events<std::string> masks;
  const auto deliver = [&](const Row& /*row*/, const lockstep::Delivery& /*delivery*/) -> lockstep::Result<std::string> {
    masks.add(mask_text());
    return std::string();
  };
  lockstep::MemberOptions options = rig.options();
  options.on_ready = [&] { masks.add(mask_text()); };
  const lockstep::Member member = value_of(lockstep::start(options, [&] { return std::make_unique<Features>(2, deliver); }));
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  value_of(member.call<Row>("Send", row("a")).get());
  CHECK(masks.wait_for(2) == std::vector<std::string>{"10", "10"});
}

// Returns the result of `act`, which runs with this soft limit.
template <typename Resource, typename Act>
auto with_limit(Resource resource, rlim_t value, const Act& act) {
  rlimit limit{};
  ::getrlimit(resource, &limit);
  const rlimit lowered{value, limit.rlim_max};
  REQUIRE(::setrlimit(resource, &lowered) == 0);
  auto result = act();
  ::setrlimit(resource, &limit);
  return result;
}

TEST_CASE("the process survives a lack of descriptors, and a limit on the size of files") {
  const Rig rig;
  CHECK(error_of(with_limit(RLIMIT_NOFILE, 24, [&] { return lockstep::start<Features>(rig.options()); })).code ==
        lockstep::Code::resource_exhausted);

  const lockstep::Member member = rig.start();
  value_of(member.call<Row>("Put", row("a")).get());
  // The kernel sends SIGXFSZ, and the member waits for space.
  error_of(with_limit(RLIMIT_FSIZE, 1, [&] { return member.call<Row>("Put", row("b"), {.timeout = 300ms}).get(); }));
  value_of(member.call<Row>("Get", row("a")).get());
}

TEST_CASE("a backup beyond the limit on the size of files fails, and the process survives") {
  const Rig rig;
  const lockstep::Member member = rig.start();
  value_of(member.call<Row>("Put", row("a", std::string(1000, 'v'))).get());
  const std::filesystem::path path = rig.directory / "backup";
  // A backup waits until the store has all writes, and the limit stops the store too. So a backup without the limit comes first.
  std::optional<lockstep::Error> error;
  do {
    REQUIRE(text_of(member.save_backup(rig.directory / "whole")) == "none");
    error = with_limit(RLIMIT_FSIZE, 100, [&] { return member.save_backup(path, {.timeout = 5s}); });
  } while (error && error->code == lockstep::Code::deadline_exceeded);
  CHECK(text_of(error).find("cannot save the backup") != std::string::npos);
  CHECK_FALSE(std::filesystem::exists(path));
}

TEST_CASE("a member stops while its WAL waits for space") {
  const Rig rig;
  lockstep::Member member = rig.start();
  value_of(member.call<Row>("Put", row("a")).get());
  with_limit(RLIMIT_FSIZE, 1, [&] {
    member.call<Row>("Put", row("b"), {.timeout = 300ms}).wait();
    member.stop();
    return true;
  });
  value_of(rig.start().call<Row>("Get", row("a")).get());
}

TEST_CASE("the child of a fork() keeps neither the directory nor the port of a stopped member") {
  const Rig rig;
  std::optional<lockstep::Member> member = rig.start();
  value_of(member->call<Row>("Put", row("a")).get());
  const pid_t child = ::fork();
  if (child == 0) {
    member.reset();
    ::raise(SIGSTOP);
    ::_exit(0);
  }
  int status = 0;
  CHECK((::waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status)));
  member.reset();
  const lockstep::Result<lockstep::Member> again = lockstep::start<Features>(rig.options());
  ::kill(child, SIGKILL);
  ::waitpid(child, &status, 0);
  CHECK_MESSAGE(static_cast<bool>(again), (again ? "" : again.error().message));
}

TEST_CASE("no file of a member takes the place of a closed standard stream") {
  const Rig rig;
  const int saved = ::dup(STDIN_FILENO);
  ::close(STDIN_FILENO);
  {
    const lockstep::Member member = rig.start();
    CHECK(std::filesystem::read_symlink("/proc/self/fd/0") == "/dev/null");
  }
  ::dup2(saved, STDIN_FILENO);
  ::close(saved);
}

TEST_CASE("a member works while the program shares SQLite's cache") {
  const Rig rig;
  sqlite3_enable_shared_cache(1);
  for (int round = 0; round < 2; ++round) {
    const lockstep::Member member = rig.start();
    value_of(member.call<Row>("Put", row("a")).get());
    CHECK(text_of(member.save_backup(rig.directory / "backup")) == "none");
  }
  sqlite3_enable_shared_cache(0);
}

TEST_CASE("a member that the environment tells to join does not found a cluster") {
  const Rig rig;
  lockstep::MemberOptions options = rig.options();
  options.settings.erase("initial-cluster-state");
  ::setenv("LOCKSTEP_INITIAL_CLUSTER_STATE", "existing", 1);
  CHECK(says(error_of(lockstep::start<Features>(options)), "would found a new one"));
  ::unsetenv("LOCKSTEP_INITIAL_CLUSTER_STATE");
}

TEST_CASE("a disk error stops only its member") {
  const Rig rig;
  const Rig other_rig;
  Events<lockstep::Error> failures;
  lockstep::MemberOptions options = rig.options();
  options.on_failure = failures.adder();
  const lockstep::Member member = value_of(lockstep::start<Features>(options));
  const lockstep::Member other = other_rig.start();
  value_of(member.call<Row>("Put", row("a")).get());

  // No sync of this device succeeds.
  const io::real::Descriptor device(::open("/dev/zero", O_RDWR | O_CLOEXEC));
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    const std::filesystem::path file = std::filesystem::read_symlink(entry.path(), closed);
    if (file.parent_path() == rig.directory / "m0/wal") ::dup2(device.get(), std::stoi(entry.path().filename()));
  }
  CHECK(error_of(member.call<Row>("Put", row("b")).get()).code == lockstep::Code::unavailable);
  const lockstep::Error failure = failures.wait_for(1).front();
  CHECK_MESSAGE(failure.code == lockstep::Code::internal, failure.message);
  value_of(other.call<Row>("Put", row("a")).get());
}

// They are constructed before the library's static objects, and so destroyed after them. The sanitizers check the exit.
std::optional<Rig> last_rig;
std::optional<lockstep::Member> last_member;

TEST_CASE("a member in a static variable runs until the process exits") {
  last_member = last_rig.emplace().start();
  value_of(last_member->call<Row>("Put", row("a")).get());
}

}  // namespace
}  // namespace embedded

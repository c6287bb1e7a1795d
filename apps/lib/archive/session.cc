#include "apps/lib/archive/session.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>

#include "apps/lib/client/temporary_directory.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "io/real/errors.h"

namespace archive::inline lockstep_internal {

namespace {

std::optional<base::WallTime> parse_time(std::string text) {
  if (text.size() > 10 && (text[10] == ' ' || text[10] == 't')) text[10] = 'T';
  std::tm parts{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (rest == nullptr || parts.tm_year < 70 || parts.tm_year > 300) return std::nullopt;
  std::int64_t nanoseconds = 0;
  if (*rest == '.' || *rest == ',') {
    ++rest;
    for (std::int64_t unit = 100'000'000; *rest >= '0' && *rest <= '9'; ++rest, unit /= 10) nanoseconds += (*rest - '0') * unit;
  }
  std::tm zone{};
  rest = ::strptime(rest, "%z", &zone);
  const int day = parts.tm_mday;
  const std::int64_t seconds = ::timegm(&parts) - zone.tm_gmtoff;
  if (rest == nullptr || *rest != 0 || parts.tm_mday != day) return std::nullopt;
  return base::WallTime{seconds * 1'000'000'000 + nanoseconds};
}

}  // namespace

base::Result<std::optional<std::uint64_t>> number_flag(const runs::Flags& flags, std::string_view name) {
  if (!flags.is_given(name) && flags.text(name).empty()) return std::optional<std::uint64_t>();
  const std::string text = flags.text(name);
  const std::optional<std::uint64_t> number = base::parse_number<std::uint64_t>(text);
  if (!number || *number == 0 || *number > std::uint64_t{1} << 62U) return runs::bad_value({std::string(name), text}, "a positive number");
  return number;
}

base::Result<std::optional<base::WallTime>> time_flag(const runs::Flags& flags, std::string_view name) {
  if (!flags.is_given(name)) return std::optional<base::WallTime>();
  const std::optional<base::WallTime> time = parse_time(flags.text(name));
  if (!time)
    return runs::bad_value({std::string(name), flags.text(name)},
                           "a time with its zone from 1970 to 2200, such as 2026-03-01T12:00:00Z or 2026-03-01T13:00:00+01:00");
  return time;
}

Session::Session(const Application& application, const runs::Flags& flags)
    : application_(application), compares_hashes_(!flags.has(kSkipHashFlag.name)) {}

Session::~Session() {
  if (!scratch_directory_) return;
  scratch_world_->abandon();
  std::error_code ignored;
  std::filesystem::remove_all(scratch_directory_->path(), ignored);
}

base::Result<int> Session::run(const Application& application, const runs::Flags& flags,
                               const std::function<base::Result<int>(Session&)>& work) {
  return run_without_history(application, flags, [&work](Session& session) -> base::Result<int> {
    const base::Result<const History*> history = choose_history(session.archive(), session.histories_, session.named_);
    const base::Status chosen = history ? session.choose(**history) : base::fail(history.error());
    return chosen ? work(session) : base::fail(chosen.error());
  });
}

base::Result<int> Session::run_without_history(const Application& application, const runs::Flags& flags,
                                               const std::function<base::Result<int>(Session&)>& work) {
  if (flags.words().size() != 1) return runs::usage_error("name the archive's directory, and nothing else");
  const base::Result<std::optional<std::uint64_t>> history = number_flag(flags, kHistoryFlag.name);
  if (!history) return base::fail(history.error());
  const base::Result<std::optional<std::uint64_t>> from = number_flag(flags, kFromFlag.name);
  if (!from) return base::fail(from.error());
  Session session(application, flags);
  session.from_ = base::LogIndex(from->value_or(0));
  session.named_ = *history;
  const base::Status opened = session.open(flags.words().front());
  base::Result<int> code = opened ? work(session) : base::fail(opened.error());
  if (code) return code;
  std::fflush(stdout);
  base::println(stderr, "{}: {}: {}", application.program, flags.words().front(), code.error().detail);
  return 1;
}

base::Status Session::open(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(path, ignored)) return base::fail(base::Code::invalid, "there is no such directory");
  base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open_unlocked(path);
  if (!directory) return base::fail(directory.error());
  archive_world_.emplace(archive_directory_.emplace(std::move(*directory)), io::real::ObserverOptions{.level = io::Level::error});
  base::Result<std::vector<History>> histories = read_catalog(archive());
  if (!histories) return base::fail(histories.error());
  histories_ = std::move(*histories);
  ASSERT(!histories_.empty());
  return {};
}

const History& Session::history() const {
  ASSERT(chosen_ != nullptr);
  return *chosen_;
}

base::Status Session::choose(const History& history) {
  ASSERT(chosen_ == nullptr);
  ASSERT(!named_ || history.number == *named_ || history.name == std::to_string(*named_));
  chosen_ = &history;
  if (histories_.size() > 1) base::println(stderr, "{}: using history {}", application_.program, history_text(history));
  for (const History& other : histories_) {
    if (&other != chosen_) base::println(stderr, "{}: the directory also has --history {}", application_.program, history_text(other));
  }
  if (history.foreign_until != base::WallTime()) warn("the directory has foreign files, which are ignored; `archive status` lists them");

  const std::string& owner = history.source.application();
  if (owner.empty() || owner == application_.name) return {};
  return base::fail(base::Code::invalid, "the archive is one of " + base::escaped(owner) + "; run this command with " +
                                             (owner == "etcd" ? "`lockstep`" : "that service's own program"));
}

base::Status Session::prepare_replay() {
  ASSERT(chosen_ != nullptr);
  ASSERT(!scratch_world_);
  std::string path = lockstep::temporary_directory() + "/lockstep-replay-" + std::string(6, 'X');
  if (::mkdtemp(path.data()) == nullptr) {
    return base::fail(base::Code::io, "cannot create " + path + ": " + io::real::reason_text(errno) + "; set TMPDIR to another directory");
  }
  base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(path);
  if (!directory) return base::fail(directory.error());
  // The handlers' errors are in the members' logs already.
  scratch_world_.emplace(scratch_directory_.emplace(std::move(*directory)), io::real::ObserverOptions{.level = io::Level::fatal});
  io::real::SignalHandler& handler = *this;
  signals_.emplace(scratch_world_->loop(), handler);
  return {};
}

base::Result<std::vector<Range>> Session::ranges() const {
  std::vector<Range> ranges = ranges_of(history(), from_);
  if (!ranges.empty()) return ranges;
  const std::vector<std::string> faults = faults_of(history());
  return base::fail(base::Code::not_found, faults.front());
}

void Session::warn(const std::string& text) const {
  std::fflush(stdout);
  base::println(stderr, "{}: warning: {}", application_.program, text);
}

void Session::run_turn(bool waits) { scratch_world_->run_turn(waits ? std::chrono::milliseconds(100) : base::Duration()); }

bool Session::is_interrupted() {
  // Building a base runs no turn by itself.
  if (!is_interrupted_) run_turn(false);
  return is_interrupted_;
}

}  // namespace archive

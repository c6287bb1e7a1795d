#include "apps/lib/hosting/daemon/process/process_tools.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <span>
#include <string_view>

#include "apps/lib/hosting/settings/command_line.h"
#include "io/real/log_line.h"
#include "io/real/profile_text.h"
#include "io/real/symbols.h"

namespace hosting::inline lockstep_internal {

namespace {

// Any value may be a secret, such as a password in a URL. `lockstep doctor` needs only the heartbeat interval.
std::vector<std::string> without_values(const Program& program, std::span<const std::string> words) {
  if (words.empty()) return {};
  std::vector<std::string> shown = {words.front()};
  const Parsed<Settings> settings = parse_arguments(program, words.subspan(1));
  if (!settings) return shown;
  for (const auto& [name, value] : settings->values) shown.push_back("--" + name + "=" + (name == "heartbeat-interval" ? value : "…"));
  return shown;
}

}  // namespace

void ProcessTools::set_log_level(io::Level level) {
  io::real::RealObserver& observer = world_.observer();
  const io::Level before = observer.level();
  // Lower the level for this one message, so that the change is always logged.
  observer.set_level(std::min({before, level, io::Level::info}));
  observer.log(io::Level::info, "log level changed", {{"from", io::real::level_text(before)}, {"to", io::real::level_text(level)}});
  observer.set_level(level);
}

// The endpoint needs no authentication, so a service shows no values, and lockstepd no secrets.
std::vector<std::string> ProcessTools::command_line() const {
  if (is_guest_) return {program_.name()};
  std::vector<std::string> words;
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  for (std::string word; std::getline(file, word, '\0');) words.push_back(std::move(word));
  if (!program_.is_etcd()) return without_values(program_, words);

  bool is_secret = false;
  for (std::string& word : words) {
    const std::size_t equals = std::min(word.find('='), word.size());
    const std::size_t dashes = std::min(word.find_first_not_of('-'), equals);
    const bool names_secret = dashes > 0 && program_.is_secret(word.substr(dashes, equals - dashes));
    if (is_secret) word = "…";
    else if (names_secret && equals < word.size()) word.replace(equals + 1, std::string::npos, "…");
    is_secret = names_secret && equals == word.size();
  }
  return words;
}

std::uint64_t ProcessTools::heap_bytes() const {
  std::uint64_t size = 0;
  std::uint64_t resident = 0;
  std::uint64_t shared = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> shared;  // proc_pid_statm(5), in pages
  return (resident - std::min(shared, resident)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::string ProcessTools::end_profile(ProfileForm form) {
  const io::real::CpuProfile profile = profiler_.end();
  const io::real::Symbols symbols;
  return form == ProfileForm::pprof ? pprof_bytes(profile, symbols) : folded_stacks(profile, symbols);
}

}  // namespace hosting

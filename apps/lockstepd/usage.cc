#include "apps/lockstepd/usage.h"

#include <algorithm>

#include "apps/lockstepd/flags.h"

namespace lockstepd {
namespace {

void add_section(std::string& text, Support support, std::string_view title) {
  const auto is_in_it = [support](const Flag& flag) { return flag.support == support; };
  if (std::none_of(all_flags().begin(), all_flags().end(), is_in_it)) return;
  text += '\n';
  text += title;
  text += '\n';
  for (const Flag& flag : all_flags()) {
    if (flag.support != support) continue;
    std::string line = "  --" + std::string(flag.name);
    if (!flag.fallback.empty() && flag.kind != Kind::boolean) line += " '" + std::string(flag.fallback) + "'";
    if (flag.kind == Kind::boolean) line += "=" + std::string(flag.fallback);
    if (line.size() < 50) line.resize(50, ' ');
    text += line + (support == Support::accepted ? "  ignored: " : "  ") + std::string(flag.help) + '\n';
  }
}

}  // namespace

std::string help_text() {
  std::string text =
      "lockstepd: an etcd v3 server\n"
      "\n"
      "usage: lockstepd [flags]\n"
      "\n"
      "Flags take one or two dashes. A value follows a space or `=`; a boolean value must follow `=`.\n"
      "You can also set each flag with an environment variable, such as ETCD_DATA_DIR for --data-dir.\n"
      "Durations take a unit, as in 100ms, 5s or 1h30m. The value shown after a flag is its default.\n";
  add_section(text, Support::used, "Flags:");
  add_section(text, Support::accepted, "Accepted without effect, for compatibility with etcd:");
  add_section(text, Support::refused, "Not supported; any value other than the default is an error:");
  return text;
}

std::string version_text() {
  // The API that clients may rely on; our own version is a matter of its own.
  return "etcd Version: 3.7.1\n"
         "Git SHA: lockstep " LOCKSTEP_VERSION
         "\n"
         "Go Version: none, this is C++20\n"
#if defined(__x86_64__)
         "Go OS/Arch: linux/amd64\n";
#elif defined(__aarch64__)
         "Go OS/Arch: linux/arm64\n";
#else
         "Go OS/Arch: linux/other\n";
#endif
}

}  // namespace lockstepd

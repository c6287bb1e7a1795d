#include "apps/lib/settings/usage.h"

#include <algorithm>

#include "apps/lib/settings/flags.h"

namespace hosting::inline lockstep_internal {
namespace {

void add_section(const Program& program, std::string& text, Support support, std::string_view title) {
  const auto is_in_it = [support](const Flag& flag) { return flag.support == support; };
  if (std::none_of(program.flags().begin(), program.flags().end(), is_in_it)) return;
  text += '\n';
  text += title;
  text += '\n';
  for (const Flag& flag : program.flags()) {
    if (flag.support != support) continue;
    std::string line = "  --" + std::string(flag.name);
    if (!flag.fallback.empty() && flag.kind != Kind::boolean) line += " '" + std::string(flag.fallback) + "'";
    if (flag.kind == Kind::boolean) line += "=" + std::string(flag.fallback);
    if (line.size() < 50) line.resize(50, ' ');
    text += line + (support == Support::accepted ? "  ignored: " : "  ") + std::string(flag.help) + '\n';
  }
}

}  // namespace

std::string help_text(const Program& program) {
  std::string text = program.usage() +
                     "\n"
                     "Flags take one or two dashes. A value follows a space or `=`; a boolean value must follow `=`.\n"
                     "You can also set each flag with an environment variable, such as " +
                     program.variable_prefix() +
                     "DATA_DIR for --data-dir.\n"
                     "Durations take a unit, as in 100ms, 5s or 1h30m. The value shown after a flag is its default.\n";
  add_section(program, text, Support::used, "Flags:");
  add_section(program, text, Support::accepted, "Accepted without effect, for compatibility with etcd:");
  add_section(program, text, Support::refused, "Not supported; any value other than the default is an error:");
  return text;
}

}  // namespace hosting

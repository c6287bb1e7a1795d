// What the --help and --help-all of a service list.
#include <doctest/doctest.h>

#include <cstddef>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/daemon/service_program.h"
#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/usage.h"
#include "core/base/text.h"
#include "lockstep/flags.h"

namespace hosting {
namespace {

// Counts the lines that describe a flag whose name begins like this.
std::size_t count_flag_lines(std::string_view help, const std::string& start = {}) {
  std::size_t count = 0;
  for (const std::string_view line : base::split(help, '\n')) count += line.starts_with("  --" + start) ? 1U : 0U;
  return count;
}

TEST_CASE("a service's --help has its own flags and twelve others, and --help-all has each flag once") {
  ServiceProgram program("queued", "jobs.Queue", 1, nullptr);
  std::string url;
  lockstep::Flags own;
  own.add("log-server-url", url, "where the audit log goes");
  REQUIRE(program.add_own_flags(own));

  const std::string help = help_text(program);
  CHECK_EQ(count_flag_lines(help), 1 + 12);
  CHECK(help.contains("Flags of jobs.Queue:\n  --log-server-url "));
  CHECK(help.contains("`queued --help-all`"));

  const std::string all = full_help_text(program);
  CHECK_EQ(count_flag_lines(all), program.flags().size());
  for (const Flag& flag : program.flags()) CHECK_MESSAGE(all.contains("  --" + std::string(flag.name)), flag.name);
  CHECK_EQ(count_flag_lines(all.substr(all.find("\nUnsafe:\n"))), count_flag_lines(all, "unsafe-"));
  CHECK_EQ(parse_arguments(program, std::vector<std::string>{"--help-all"}).value().get("help"), kHelpAll);
}

}  // namespace
}  // namespace hosting

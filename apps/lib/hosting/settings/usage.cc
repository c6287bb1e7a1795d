#include "apps/lib/hosting/settings/usage.h"

#include <algorithm>
#include <span>
#include <string_view>

#include "apps/lib/hosting/settings/flags.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr std::string_view kCommonFlags[] = {"name",
                                             "data-dir",
                                             "listen-client-urls",
                                             "advertise-client-urls",
                                             "listen-peer-urls",
                                             "initial-advertise-peer-urls",
                                             "initial-cluster",
                                             "initial-cluster-state",
                                             "admin-names",
                                             "config-file",
                                             "check",
                                             "version"};

// A flag belongs to the first topic that has a part of its name, and to kOtherTopic if there is none.
struct Topic {
  std::string_view title;
  std::string_view name_parts;  // separated by spaces
};

constexpr std::string_view kOtherTopic = "Member:";
constexpr std::string_view kUnsafePrefix = "unsafe-";
constexpr std::string_view kUnsafeTopic = "Unsafe:";
constexpr Topic kTopics[] = {
    {"Listeners and limits:", "listen- advertise- socket- grpc- max-request- max-concurrent-"},
    {"Cluster:", "cluster heartbeat- election- reconfig learners upgrade-"},
    {"Discovery:", "discovery-"},
    {"Access:", "admin- cors host-whitelist enable-ui- enable-edit enable-log-api"},
    {"TLS:", "tls cert key-file -ca-file crl-file cipher- -san-"},
    {"Repair and crashed handlers:", "repair crashed handler-"},
    {"Logging and monitoring:", "log- warning- metrics pprof tracing"},
    {"Flight recorder:", "flight-"},
};

std::string_view topic_of(const Flag& flag) {
  if (flag.name.starts_with(kUnsafePrefix)) return kUnsafeTopic;
  for (const Topic& topic : kTopics) {
    const auto is_in_name = [&flag](std::string_view part) { return flag.name.contains(part); };
    if (std::ranges::any_of(base::split(topic.name_parts, ' '), is_in_name)) return topic.title;
  }
  return kOtherTopic;
}

std::string flag_line(const Flag& flag) {
  std::string line = "  --" + std::string(flag.name);
  if (!flag.fallback.empty() && flag.kind != Kind::boolean) line += " '" + std::string(flag.fallback) + "'";
  if (flag.kind == Kind::boolean) line += "=" + std::string(flag.fallback);
  if (line.size() < 50) line.resize(50, ' ');
  return line + (flag.support == Support::accepted ? "  ignored: " : "  ") + std::string(flag.help) + '\n';
}

// Returns nothing if no flag is in the section.
template <typename Predicate>
std::string help_section(std::string_view title, std::span<const Flag> flags, Predicate is_in_it) {
  std::string lines;
  for (const Flag& flag : flags) {
    if (is_in_it(flag)) lines += flag_line(flag);
  }
  return lines.empty() ? "" : "\n" + std::string(title) + "\n" + lines;
}

// The usage, the syntax of flags, and the service's own flags.
std::string help_head(const Program& program) {
  return program.usage() +
         "\n"
         "Flags take one or two dashes. A value follows a space or `=`; a boolean value must follow `=`.\n"
         "You can also set each flag with an environment variable, such as " +
         program.variable_prefix() +
         "DATA_DIR for --data-dir.\n"
         "Durations take a unit, as in 100ms, 5s or 1h30m. The value shown after a flag is its default.\n" +
         help_section("Flags of " + program.service() + ":", program.own_flags(), [](const Flag& /*flag*/) { return true; });
}

std::span<const Flag> daemon_flags(const Program& program) { return program.flags().subspan(program.own_flags().size()); }

std::string etcd_help_text(const Program& program) {
  const auto section = [&program](std::string_view title, Support support) {
    return help_section(title, program.flags(), [support](const Flag& flag) { return flag.support == support; });
  };
  return help_head(program) + section("Flags:", Support::used) +
         section("Accepted without effect, for compatibility with etcd:", Support::accepted) +
         section("Not supported; any value other than the default is an error:", Support::refused);
}

}  // namespace

std::string help_text(const Program& program) {
  if (program.is_etcd()) return etcd_help_text(program);
  const auto is_common = [](const Flag& flag) { return std::ranges::contains(kCommonFlags, flag.name); };
  return help_head(program) + help_section("Common flags:", daemon_flags(program), is_common) + "\n`" + program.name() +
         " --help-all` also lists the flags for TLS, limits, logging and more.\n";
}

std::string full_help_text(const Program& program) {
  const auto section = [&program](std::string_view title) {
    return help_section(title, daemon_flags(program), [title](const Flag& flag) { return topic_of(flag) == title; });
  };
  std::string text = help_head(program) + section(kOtherTopic);
  for (const Topic& topic : kTopics) text += section(topic.title);
  return text + section(kUnsafeTopic);
}

}  // namespace hosting

// lockstep snapshot: which of its commands it is.
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/snapshot/commands.h"

namespace lockstep {

namespace {

struct SnapshotCommand {
  std::string_view word;
  int (*run)(const std::vector<std::string>& arguments);
  std::string_view help;
};

constexpr SnapshotCommand kSnapshotCommands[] = {
    {"save", &run_snapshot_save, "FILE   what a member has, as a file that etcd's tools open, too"},
    {"restore", &run_snapshot_restore, "FILE   a data directory for a new member, from such a file or one of etcd's"},
    {"status", &run_snapshot_status, "FILE   whether such a file is whole, and what is in it"},
    {"hashkv", &run_snapshot_hashkv, "FILE   the number by which it is compared with members"},
};

std::string snapshot_usage() {
  std::string out;
  for (const SnapshotCommand& command : kSnapshotCommands) {
    out.append("lockstep snapshot ").append(command.word).append(" ").append(command.help).append("\n");
  }
  return out + "\nEach says more with --help.\n";
}

}  // namespace

int snapshot_error(SnapshotExit code, std::string_view text) {
  std::fprintf(stderr, "Error: %.*s\n", static_cast<int>(text.size()), text.data());
  return code;
}

int run_snapshot(const std::vector<std::string>& given) {
  const std::vector<std::string> arguments = command_first(given);
  const std::string_view word = arguments.empty() ? "" : std::string_view(arguments[0]);
  if (word == "--help" || word == "-h" || word == "help") {
    std::printf("%s", snapshot_usage().c_str());
    return kSnapshotGood;
  }
  const auto* const found = std::find_if(std::begin(kSnapshotCommands), std::end(kSnapshotCommands),
                                         [&](const SnapshotCommand& command) { return command.word == word; });
  if (found != std::end(kSnapshotCommands)) return found->run({arguments.begin() + 1, arguments.end()});
  std::fprintf(stderr, "%s\n", snapshot_usage().c_str());
  return snapshot_error(kSnapshotBadArguments, word.empty() || word[0] == '-'
                                                   ? "a command is missing"
                                                   : "unknown command \"" + std::string(word) + "\" for \"lockstep snapshot\"");
}

}  // namespace lockstep

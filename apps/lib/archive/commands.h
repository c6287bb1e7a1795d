// apps/lib/archive/commands.h: the commands that read an archive. `lockstep` has them for lockstepd, and a service's program for itself.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/command_table.h"
#include "core/archive/replay.h"

namespace archive::inline lockstep_internal {

// A command of the log, for `archive list`.
struct Request {
  std::string method;
  std::string text;  // one line
  // The ranges that it may change. An empty end stands for no limit.
  std::vector<std::pair<std::string, std::string>> key_ranges = {};
};

// What an entry has changed, for `archive list --changes`.
struct Changes {
  std::string kind;               // stands for the method if the entry is not a client's request
  std::vector<std::string> rows;  // each a JSON object
};

// What the commands need to know about the application that wrote the log.
struct Application {
  std::string program;    // for messages
  std::string name;       // LogSource::application
  bool has_keys = false;  // and revisions
  std::function<std::unique_ptr<node::Application>(const io::World& world)> make;
  Replay::MakeBackup make_backup;
  // Describes a client's command, or returns nullopt if the cluster itself has proposed it. The text has no value unless `with_values`, and
  // never a credential.
  std::function<std::optional<Request>(std::string_view command, bool with_values)> describe;
  // Returns why a backup of this state would mislead, or nullopt. It may be null.
  std::function<std::optional<std::string>(node::Machine& machine)> why_unfit = nullptr;
  // Returns nullopt if the entry has no outcome. It is null if the application's entries never have one.
  std::function<std::optional<Changes>(std::string_view command, bool with_values)> describe_changes = nullptr;
};

// `archive status`, `list`, `restore` and `verify`. `application` outlives them.
std::vector<runs::Command> reading_commands(const Application& application);

}  // namespace archive

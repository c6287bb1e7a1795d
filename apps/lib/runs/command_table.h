// apps/lib/runs/command_table.h: the commands of a program as a table, from which dispatch and all help texts follow.
//
// The dispatcher parses a command line with the same list of flags that the help prints, so the two cannot disagree.
// apps/packages/from_help.py generates bash completion, man pages and docs/reference/cli.md from the help texts, and relies on their layout.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/flags.h"

namespace runs::inline lockstep_internal {

struct Command {
  std::string_view name;       // one word, or two for a subcommand: "snapshot save"
  std::string_view arguments;  // the rest of the synopsis: positional arguments and required flags
  std::string_view summary;    // the command's line in the program's help
  std::string description;     // each line is wrapped as a paragraph
  std::vector<Flag> flags;
  std::string_view example;  // without the program's name
  std::string_view exit_codes;
  // Returns the exit code. The dispatcher prints an error and exits with 2; for `invalid` it adds a pointer to the help.
  std::function<base::Result<int>(const Flags&)> run;
  // Selects among commands that share a name. The first that accepts the arguments runs, or else the one without this test.
  bool (*accepts)(std::span<const std::string> arguments) = nullptr;
  // If set, prints errors and chooses their exit code instead of the dispatcher.
  int (*print_error)(std::string_view text) = nullptr;
};

struct CommandGroup {
  std::string_view title;
  std::vector<Command> commands;
};

struct CommandTable {
  std::string program;
  std::string_view about;  // the first paragraph of the program's help
  std::vector<CommandGroup> groups;
};

// The output of `PROGRAM --help`. With a `family` such as "snapshot", it lists only the subcommands of that word.
std::string overview(const CommandTable& table, std::string_view family = {});
// Runs the command or prints the help that `arguments` (argv without the program) name. Returns the exit code.
int dispatch(const CommandTable& table, std::vector<std::string> arguments);
// Flushes the standard output, and returns `exit_code`. If any of that output was lost, it prints an error, and turns the exit code 0
// into 2. dispatch() calls it; so must a process that prints and then exits in another way.
int finish_output(int exit_code);

// Moves the first positional argument before the flags: `-w json snapshot status` becomes `snapshot -w json status`.
std::vector<std::string> command_first(const CommandTable& table, std::vector<std::string> arguments);
// `text` broken at spaces into lines of at most 120 columns, each with a newline. Continuation lines start with `indent` spaces.
std::string wrapped(std::string_view text, std::size_t indent = 0);

}  // namespace runs

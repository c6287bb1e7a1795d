#include "apps/lib/runs/command_table.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "core/base/format.h"

namespace runs::inline lockstep_internal {

namespace {

// The commands called `name`, and the subcommands of `name`. An empty name selects all commands.
std::vector<const Command*> commands_under(const CommandTable& table, const std::string& name) {
  std::vector<const Command*> out;
  for (const CommandGroup& group : table.groups) {
    for (const Command& command : group.commands) {
      if (name.empty() || command.name == name || command.name.starts_with(name + " ")) out.push_back(&command);
    }
  }
  return out;
}

// One row of a two-column list. At least two spaces separate the columns.
std::string help_row(std::string left, std::string_view right, std::size_t column) {
  left.resize(std::max(left.size() + 2, column), ' ');
  return wrapped(left.append(right), column);
}

std::string flags_help(std::span<const Flag> flags) {
  std::string out;
  std::string compatible;
  for (const Flag& flag : flags) {
    std::string name = flag.letter == 0 ? "--" : std::string("-") + flag.letter + ", --";
    name.append(flag.name).append(flag.value.empty() ? "" : " ").append(flag.value);
    std::string help(flag.help);
    if (!flag.fallback.empty()) help.append(" (default: ").append(flag.fallback).append(")");
    if (flag.help.empty()) compatible.append(compatible.empty() ? "" : ", ").append(name);
    else out += help_row("  " + name, help, 32);
  }
  return compatible.empty() ? out : out + "\n" + wrapped("Also accepted for compatibility: " + compatible);
}

std::string command_help(const std::string& program, const Command& command) {
  std::string out = "Usage: " + program + " " + std::string(command.name) + (command.arguments.empty() ? "" : " ");
  out.append(command.arguments).append(" [FLAGS]\n\n").append(wrapped(command.description));
  out.append("\nFlags:\n").append(flags_help(command.flags));
  out.append("\nExample:\n  ").append(program).append(" ").append(command.example).append("\n\n");
  return out + wrapped("Exit codes: " + std::string(command.exit_codes));
}

// `name` is empty, a command, or the first word of subcommands.
int print_help(const CommandTable& table, const std::string& name) {
  std::string text;
  for (const Command* const command : commands_under(table, name)) {
    if (command->name == name) text.append(text.empty() ? "" : "\n\n").append(command_help(table.program, *command));
  }
  base::print("{}", text.empty() ? overview(table, name) : text);
  return 0;
}

int report_error(const CommandTable& table, const Command* command, const std::string& name, const base::Error& error) {
  std::string text = error.detail;
  if (error.code == base::Code::invalid) text += " (see `" + table.program + (name.empty() ? "" : " ") + name + " --help`)";
  if (command != nullptr && command->print_error != nullptr) return command->print_error(text);
  base::println(stderr, "{}: {}", table.program, text);
  return 2;
}

// `word` is not a subcommand of `family` or, if that is empty, not a command.
int report_unknown_command(const CommandTable& table, const std::string& family, const std::string& word) {
  const std::vector<const Command*> commands = commands_under(table, family);
  std::vector<std::string> names;
  for (const Command* const command : commands) {
    const std::string_view rest = command->name.substr(family.empty() ? 0 : family.size() + 1);
    names.emplace_back(rest.substr(0, rest.find(' ')));
  }
  std::string text = "a command is missing";
  if (!word.empty() && word[0] != '-') {
    text = base::format(R"(unknown command "{}" for "{}{}{}"{})", word, table.program, family.empty() ? "" : " ", family,
                        suggestion(word, names));
  }
  return report_error(table, family.empty() ? nullptr : commands.front(), family, {base::Code::invalid, text});
}

int run_command(const CommandTable& table, const std::string& name, std::span<const std::string> arguments) {
  const std::vector<const Command*> forms = commands_under(table, name);
  auto form = std::ranges::find_if(forms, [&](const Command* one) { return one->accepts != nullptr && one->accepts(arguments); });
  if (form == forms.end()) form = std::ranges::find_if(forms, [](const Command* one) { return one->accepts == nullptr; });
  const Command& command = **form;
  const base::Result<Flags> flags = Flags::parse(arguments, command.flags);
  if (flags && flags->has("help")) return print_help(table, name);
  const base::Result<int> code = flags ? command.run(*flags) : base::fail(flags.error());
  return code ? *code : report_error(table, &command, name, code.error());
}

bool is_help_flag(const std::string& word) { return word == "--help" || word == "-h"; }

// The command is not known yet, so every flag that is not a switch of some command is assumed to have a value, as in etcdctl.
bool takes_next_argument(const CommandTable& table, const std::string& argument) {
  if (is_help_flag(argument) || argument.contains('=')) return false;
  if (!argument.starts_with("--")) return argument.size() == 2;
  for (const Command* const command : commands_under(table, "")) {
    for (const Flag& flag : command->flags) {
      if (flag.value.empty() && flag.name == std::string_view(argument).substr(2)) return false;
    }
  }
  return true;
}

int run_command_line(const CommandTable& table, std::vector<std::string> arguments) {
  std::string name;  // the words of the command that are recognized so far
  bool wants_help = !arguments.empty() && is_help_flag(arguments.front());
  for (;;) {
    arguments = command_first(table, std::move(arguments));
    const std::string word = arguments.empty() ? "" : arguments.front();
    std::string longer = name;
    longer.append(name.empty() ? "" : " ").append(word);
    const std::vector<const Command*> commands = commands_under(table, longer);
    if (word == "help") {
      wants_help = true;
    } else if (word.empty() || commands.empty()) {
      if (!name.empty() && std::ranges::any_of(arguments, is_help_flag)) wants_help = true;
      return wants_help ? print_help(table, name) : report_unknown_command(table, name, word);
    } else {
      name = longer;
      if (commands.front()->name == name) break;
    }
    arguments.erase(arguments.begin());
  }
  return wants_help ? print_help(table, name) : run_command(table, name, std::span(arguments).subspan(1));
}

}  // namespace

std::string overview(const CommandTable& table, std::string_view family) {
  const std::string prefix = family.empty() ? "" : std::string(family) + " ";
  std::string out = "Usage: " + table.program + " " + prefix + "COMMAND [ARGUMENTS] [FLAGS]\n";
  if (family.empty()) out += "\n" + wrapped(table.about);
  for (const CommandGroup& group : table.groups) {
    std::string rows;
    for (const Command& command : group.commands) {
      if (!command.name.starts_with(prefix)) continue;
      const std::string_view first = command.arguments.starts_with('-') ? "" : command.arguments.substr(0, command.arguments.find(' '));
      rows += help_row("  " + std::string(command.name) + " " + std::string(first), command.summary, 28);
    }
    if (!rows.empty()) out.append("\n").append(group.title).append(":\n").append(rows);
  }
  return out + "\nRun `" + table.program + " " + prefix + "COMMAND --help` for the flags and exit codes of a command.\n";
}

int dispatch(const CommandTable& table, std::vector<std::string> arguments) {
  return finish_output(run_command_line(table, std::move(arguments)));
}

int finish_output(int exit_code) {
  // The stream remembers that an earlier write has failed, but not why.
  const std::string reason = std::fflush(stdout) == 0 ? "" : base::format(": {}", std::strerror(errno));
  if (std::ferror(stdout) == 0) return exit_code;
  base::println(stderr, "{}: cannot write the standard output{}", program_invocation_short_name, reason);
  return exit_code == 0 ? 2 : exit_code;
}

std::vector<std::string> command_first(const CommandTable& table, std::vector<std::string> arguments) {
  std::size_t at = 0;
  while (at < arguments.size() && arguments[at].starts_with('-')) at += takes_next_argument(table, arguments[at]) ? 2U : 1U;
  if (at >= arguments.size()) return arguments;
  const auto word = arguments.begin() + static_cast<std::ptrdiff_t>(at);
  std::rotate(arguments.begin(), word, word + 1);
  return arguments;
}

std::string wrapped(std::string_view text, std::size_t indent) {
  constexpr std::size_t kColumns = 120;
  std::string out;
  for (std::size_t margin = 0; !text.empty();) {
    const std::size_t line_end = std::min(text.find('\n'), text.size());
    std::size_t end = line_end;
    if (margin + end > kColumns) end = std::min(text.rfind(' ', kColumns - margin), line_end);
    out.append(margin, ' ').append(text.substr(0, end)).append("\n");
    margin = end == line_end ? 0 : indent;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace runs

#include "apps/lib/runs/command_table.h"

#include <doctest/doctest.h>

#include <ostream>
#include <sstream>
#include <utility>

namespace runs {
namespace {

std::vector<std::string> split_line(const std::string& line) {
  std::istringstream in(line);
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  return words;
}

Command exiting_with(std::string_view name, int code) {
  return {name, "", "", "", {{"debug", "", ""}, {"user", "NAME", ""}}, "", "", [code](const Flags& /*flags*/) { return code; }};
}

}  // namespace

TEST_CASE("the command word is found after flags and their values") {
  const CommandTable table{"tool", "", {{"", {exiting_with("doctor", 0)}}}};
  const std::pair<std::string, std::string> cases[] = {
      {"snapshot status f", "snapshot status f"},
      {"--write-out=table snapshot status", "snapshot --write-out=table status"},
      {"-w table --debug -wjson snapshot", "snapshot -w table --debug -wjson"},
      {"--user snapshot doctor", "doctor --user snapshot"},
      {"--data-dir save --debug restore f", "restore --data-dir save --debug f"},
      {"--endpoints", "--endpoints"},
      {"", ""},
  };
  for (const auto& [given, expected] : cases) CHECK(command_first(table, split_line(given)) == split_line(expected));
}

TEST_CASE("dispatch selects a command by its name, its subcommand and its arguments") {
  Command special = exiting_with("replay", 11);
  special.accepts = [](std::span<const std::string> arguments) { return !arguments.empty() && arguments[0] == "special"; };
  const CommandTable table{"tool", "", {{"", {exiting_with("replay", 10), special, exiting_with("snapshot save", 12)}}}};
  CHECK(dispatch(table, split_line("replay plain")) == 10);
  CHECK(dispatch(table, split_line("replay special")) == 11);
  CHECK(dispatch(table, split_line("--user help snapshot --debug save help")) == 12);
}

TEST_CASE("text is wrapped at spaces, and only continuation lines are indented") {
  const std::string word(70, 'a');
  CHECK(wrapped(word + " " + word + " b\nc", 2) == word + "\n  " + word + " b\nc\n");
  CHECK(wrapped(word + word) == word + word + "\n");
}

}  // namespace runs

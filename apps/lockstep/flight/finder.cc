#include "apps/lockstep/flight/finder.h"

#include <variant>

#include "apps/lib/flight/incident/command_line.h"
#include "apps/lib/hosting/replay/replay_command.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstepd/program.h"
#include "core/base/format.h"
#include "sim/report/words.h"

namespace lockstep {

// Keys are arbitrary bytes, so replace control characters.
void Finder::print(const std::string& line) {
  has_found_ = true;
  std::string shown = "turn " + std::to_string(now().turn) + "\t" + sim::seconds_text(now().at) + "\t";
  for (const char letter : line) shown += static_cast<unsigned char>(letter) < ' ' && letter != '\t' ? '?' : letter;
  base::println("{}", shown);
}

void Finder::print(const Call& call, const std::string& line) {
  print(base::format("client {}, call {} {}", call.connection, call.stream, line));
}

void Finder::on_request(const Call& call, std::string_view message) {
  const std::string words = request_words(call, message);
  if (!matches(words) && !matches(message)) return;
  calls_.emplace(call.connection, call.stream);
  print(call, "request: " + words);
}

void Finder::on_answer(const Call& call, std::string_view message) {
  const std::string words = answer_words(call, message);
  if (calls_.contains({call.connection, call.stream}) || matches(words) || matches(message)) print(call, "response: " + words);
}

void Finder::on_status(const Call& call, const rpc::Status& status) {
  const bool was_found = calls_.erase({call.connection, call.stream}) > 0;
  if (status.code != rpc::StatusCode::ok && (was_found || matches(to_text(status)))) print(call, "error: " + to_text(status));
}

void Finder::on_event(const io::Event& event) {
  if (const auto* const appended = std::get_if<io::Appended>(&event)) {
    entries_.erase(entries_.lower_bound(appended->id.index), entries_.end());
    const std::string words = entry_words(*appended);
    if (!matches(words) && !matches(appended->bytes)) return;
    entries_.insert(appended->id.index);
    print(sim::entry_text(appended->id) + " is appended: " + words);
  } else if (const auto* const applied = std::get_if<io::Applied>(&event)) {
    if (entries_.erase(applied->id.index) > 0) print(sim::entry_text(applied->id) + " is applied");
  }
}

void Finder::on_process(sim::StoryKind what, std::string_view text) {
  if (what == sim::StoryKind::log_line && matches(text)) print("logs: " + std::string(text));
}

std::string Finder::findings() { return has_found_ ? "" : "no request, response, entry or log line contains `" + wanted_ + "`\n"; }

runs::Command replay_recording_command() {
  runs::Command command = hosting::replay_command(lockstepd::program());
  command.flags.insert(
      command.flags.begin() + 2,
      {"find", "TEXT", "print the turns whose requests, responses, entries or log lines contain this text, such as 'put /a'"});
  command.example = "replay incident --find 'put /a'";
  command.run = [](const runs::Flags& flags) {
    Finder finder(flags.text("find"));
    return hosting::replay(lockstepd::program(), flags, flags.has("find") ? &finder : nullptr);
  };
  command.accepts = flight::is_about_recording;
  return command;
}

}  // namespace lockstep

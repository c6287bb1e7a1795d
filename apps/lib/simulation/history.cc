#include "apps/lib/simulation/history.h"

#include <cerrno>
#include <cstring>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include <google/protobuf/text_format.h>

#include "core/api/short_text.h"
#include "core/base/text.h"
#include "core/peer/protobuf_log.h"
#include "core/replica/command.h"
#include "lockstep/encoding.h"
#include "sim/probes.h"

namespace simulation::inline lockstep_internal {

namespace {

using google::protobuf::Message;
using sim::service::Call;
using sim::service::Definition;
using Json = nlohmann::ordered_json;

constexpr std::string_view kFormatName = "service history ";
constexpr std::string_view kFormat = "service history 1";

std::string line_of(const Json& object) { return object.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"; }

std::optional<std::string> from_text(const Message& prototype, const std::string& text) {
  const ::peer::ProtobufLogSilencer silencer;
  const std::unique_ptr<Message> message(prototype.New());
  if (!google::protobuf::TextFormat::ParseFromString(text, message.get())) return std::nullopt;
  return lockstep::detail::encode(*message);
}

// Protobuf text cannot express every message, such as one with unknown fields.
void put_message(Json& line, const std::string& key, const Message& prototype, const std::string& bytes) {
  const std::unique_ptr<Message> message = sim::service::parse_as(prototype, bytes);
  const std::string text = message != nullptr ? lockstep::detail::short_text(*message) : "";
  if (from_text(prototype, text) == bytes) line[key] = text;
  else line[key + "_hex"] = base::to_hex(bytes);
}

class HistoryParser {
 public:
  explicit HistoryParser(const Definition& definition) : definition_(definition) {}

  // Returns what is wrong with the line, or an empty string.
  std::string add(const std::string& text) {
    line_ = Json::parse(text, nullptr, false);
    if (!std::exchange(has_begun_, true)) read_header();
    else if (has_ended_) reject("there is text after the end of the history");
    else if (!line_.is_object()) reject("this is not a JSON object; the file may be truncated");
    else if (line_.contains("end")) read_end();
    else read_event();
    return problem_;
  }
  bool has_ended() const { return has_ended_; }
  History take() { return std::move(history_); }

 private:
  void reject(std::string problem) {
    if (problem_.empty()) problem_ = std::move(problem);
  }
  std::uint64_t number(const Json& object, const std::string& key, std::uint64_t max) {
    const auto value = object.find(key);
    if (value != object.end() && value->is_number_unsigned() && value->get<std::uint64_t>() <= max) return value->get<std::uint64_t>();
    reject("\"" + key + "\" must be a whole number from 0 to " + std::to_string(max));
    return 0;
  }
  std::string text(const std::string& key) {
    const auto value = line_.find(key);
    if (value != line_.end() && value->is_string()) return value->get<std::string>();
    reject("\"" + key + "\" must be a string");
    return {};
  }
  std::string hex(const std::string& key) {
    const std::optional<std::string> bytes = base::from_hex(text(key));
    if (!bytes) reject("\"" + key + "\" must be pairs of hexadecimal digits");
    return bytes.value_or("");
  }
  std::string message(const std::string& key, const Message& prototype) {
    if (line_.contains(key + "_hex")) return hex(key + "_hex");
    const std::optional<std::string> bytes = from_text(prototype, text(key));
    if (!bytes) reject("\"" + key + "\" is not a " + std::string(prototype.GetTypeName()) + " in protobuf text");
    return bytes.value_or("");
  }

  void read_header() {
    const std::string format = line_.contains("format") ? text("format") : "";
    if (!format.starts_with(kFormatName))
      return reject("this is not a service's history, which has one JSON object per line and begins with its \"format\"");
    if (format != kFormat)
      return reject("the format is `" + format + "`, and this build reads `" + std::string(kFormat) + "`; use a newer one");
    const std::string service = text("service");
    if (service != definition_.name) reject("this is a history of " + service + ", and this program tests " + definition_.name);
    history_.caller = text("caller");
    history_.earlier_entries = number(line_, "earlier_entries", UINT32_MAX);
  }

  void read_end() {
    has_ended_ = true;
    if (entry_count_ < history_.earlier_entries) reject("the history has fewer entries than \"earlier_entries\" says");
    const auto probes = line_.find("probes");
    if (probes == line_.end() || !probes->is_object()) return reject("\"probes\" must be an object");
    for (auto probe = probes->begin(); probe != probes->end(); ++probe) {
      history_.probes[sim::service::probe_count(probe.key())] = number(*probes, probe.key(), INT64_MAX);
    }
  }

  void read_event() {
    Event event;
    event.at = base::Duration(number(line_, "at", static_cast<std::uint64_t>(History::kDurationMax.count())));
    if (!history_.events.empty() && event.at < history_.events.back().at) reject("\"at\" is earlier than in the previous line");
    if (line_.contains("entry")) event.what = read_entry();
    else if (line_.contains("failed")) event.what = CheckFailed{text("failed")};
    else if (line_.contains("call")) event.what = read_call();
    else event.what = read_result();
    history_.events.push_back(std::move(event));
  }

  base::Entry read_entry() {
    if (number(line_, "entry", INT64_MAX) != ++entry_count_) reject("entry " + std::to_string(entry_count_) + " must come next");
    base::Entry entry{{base::Term(number(line_, "term", INT64_MAX)), base::LogIndex(entry_count_)}, base::EntryKind::empty, nullptr};
    entry.data = std::make_shared<const std::string>(hex("record"));
    if (!entry.bytes().empty()) entry.kind = base::EntryKind::command;
    return entry;
  }

  CallBegan read_call() {
    CallBegan began{static_cast<std::uint32_t>(number(line_, "client", INT32_MAX)), {}};
    Call& call = began.call;
    call.caller = history_.caller;
    call.method = sim::service::find_method(definition_, text("call"));
    if (call.method == nullptr) {
      reject(definition_.name + " has no method " + text("call") + " in this build");
      return began;
    }
    call.request = sim::service::parse_as(*call.method->request, message("request", *call.method->request));
    if (call.request == nullptr) reject("the request is not a " + std::string(call.method->request->GetTypeName()));
    if (!open_.emplace(began.client, call.method).second) reject("the client's previous call has not ended");
    return began;
  }

  CallEnded read_result() {
    CallEnded ended{static_cast<std::uint32_t>(number(line_, "client", INT32_MAX)), {}, {}};
    const auto open = open_.extract(ended.client);
    if (!open) {
      reject("the client has no call in progress");
    } else if (line_.contains("code")) {
      ended.status.code = static_cast<rpc::StatusCode>(number(line_, "code", static_cast<std::uint64_t>(rpc::StatusCode::unauthenticated)));
      ended.status.message = text("error");
    } else {
      ended.response = message("response", *open.mapped()->response);
    }
    return ended;
  }

  const Definition& definition_;
  History history_;
  Json line_;
  std::string problem_;
  bool has_begun_ = false;
  bool has_ended_ = false;
  std::uint64_t entry_count_ = 0;
  std::map<std::uint32_t, const lockstep::detail::Method*> open_;  // by client
};

}  // namespace

// service::Client retries after the errors of connections, so it never returns those.
bool is_from_handler(const rpc::Status& status) {
  if (status.code == rpc::StatusCode::deadline_exceeded) return false;
  if (status.code == rpc::StatusCode::unimplemented && status.message.starts_with("unknown ")) return false;
  return !status.message.starts_with("lockstep: ") && !status.message.starts_with("grpc: ");
}

std::optional<service::Command> command_in(const base::Entry& entry) {
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  return record ? service::decode(record->bytes) : std::nullopt;
}

std::optional<Call> write_in(const Definition& definition, const base::Entry& entry) {
  const std::optional<service::Command> command = command_in(entry);
  if (!command || command->kind != service::CommandKind::call) return std::nullopt;
  Call call;
  call.method = sim::service::find_method(definition, command->name);
  if (call.method == nullptr || !call.method->is_write) return std::nullopt;
  call.request = sim::service::parse_as(*call.method->request, command->payload);
  if (command->key) call.key = command->key->text;
  call.caller = replica::decode_command(entry.bytes())->requester.user;
  return call.request != nullptr ? std::optional(call) : std::nullopt;
}

std::string HistoryWriter::first_line() const {
  return line_of(
      {{"format", kFormat}, {"service", definition_.name}, {"caller", history_.caller}, {"earlier_entries", history_.earlier_entries}});
}

std::string HistoryWriter::new_lines() {
  std::string lines;
  for (; written_count_ < history_.events.size(); ++written_count_) {
    const Event& event = history_.events[written_count_];
    Json line{{"at", event.at.count()}};
    if (const auto* const entry = std::get_if<base::Entry>(&event.what)) {
      line["entry"] = entry->id.index.value();
      line["term"] = entry->id.term.value();
      if (const std::optional<Call> write = write_in(definition_, *entry)) line["comment"] = call_text(*write);
      line["record"] = base::to_hex(entry->bytes());
    } else if (const auto* const began = std::get_if<CallBegan>(&event.what)) {
      methods_[began->client] = began->call.method;
      line["client"] = began->client;
      line["call"] = began->call.method->name;
      put_message(line, "request", *began->call.request, lockstep::detail::encode(*began->call.request));
    } else if (const auto* const ended = std::get_if<CallEnded>(&event.what)) {
      line["client"] = ended->client;
      if (ended->status.code == rpc::StatusCode::ok) {
        put_message(line, "response", *methods_.at(ended->client)->response, ended->response);
      } else {
        line["code"] = static_cast<int>(ended->status.code);
        line["error"] = ended->status.message;
      }
    } else {
      line["failed"] = std::get<CheckFailed>(event.what).message;
    }
    lines += line_of(line);
  }
  return lines;
}

std::string HistoryWriter::last_line() const {
  Json line{{"end", true}, {"probes", Json::object()}};
  for (const auto& [name, count] : history_.probes) {
    if (count > 0) line["probes"][name.substr(sim::kProbePrefix.size())] = count;
  }
  return line_of(line);
}

base::Result<History> read_history(const Definition& definition, const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  const int first = file.peek();
  if (!file.is_open() || file.bad()) return base::fail(base::Code::not_found, path + ": " + std::strerror(errno));
  if (file.eof()) return base::fail(base::Code::damaged, path + " is empty");
  if (first == 0 || first >= 0xfe) return base::fail(base::Code::damaged, path + " is not UTF-8 text, so it is not a service's history");
  HistoryParser parser(definition);
  std::string line;
  for (std::uint64_t number = 1; std::getline(file, line); ++number) {
    if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
    const std::string problem = parser.add(line);
    if (problem.empty()) continue;
    return base::fail(base::Code::damaged, (path + ", line ").append(std::to_string(number)).append(": ").append(problem));
  }
  if (parser.has_ended()) return parser.take();
  return base::fail(base::Code::damaged, path + " has no last line: it is truncated, or `drive` did not finish");
}

}  // namespace simulation

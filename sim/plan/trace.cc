#include "sim/plan/trace.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "core/base/utf8.h"

namespace sim::inline lockstep_internal {

namespace {

using Json = nlohmann::ordered_json;

constexpr int kFormat = 1;

std::string hex16(std::uint64_t value) { return base::format("{:016x}", value); }

// Keeps the parser's message, which names the line and the column.
class SyntaxErrorFinder final : public Json::json_sax_t {
 public:
  const std::string& message() const { return message_; }

  bool null() override { return true; }
  bool boolean(bool /*value*/) override { return true; }
  bool number_integer(number_integer_t /*value*/) override { return true; }
  bool number_unsigned(number_unsigned_t /*value*/) override { return true; }
  bool number_float(number_float_t /*value*/, const string_t& /*text*/) override { return true; }
  bool string(string_t& /*value*/) override { return true; }
  bool binary(binary_t& /*value*/) override { return true; }
  bool start_object(std::size_t /*size*/) override { return true; }
  bool key(string_t& /*name*/) override { return true; }
  bool end_object() override { return true; }
  bool start_array(std::size_t /*size*/) override { return true; }
  bool end_array() override { return true; }
  bool parse_error(std::size_t /*offset*/, const std::string& /*token*/, const Json::exception& error) override {
    constexpr std::size_t kSyntaxErrorBytesMax = 300;  // it quotes the last token, which may be a whole binary file
    const std::string_view text = error.what();  // "[json.exception.parse_error.101] parse error at line 3, column 7: …"
    message_ = base::to_valid_utf8(text.substr(text.find(' ') + 1, kSyntaxErrorBytesMax));
    return false;
  }

 private:
  std::string message_;
};

std::string syntax_error_in(std::string_view text) {
  SyntaxErrorFinder finder;
  Json::sax_parse(text.begin(), text.end(), &finder);
  return finder.message();
}

// Reads members of untrusted JSON; the first thing that is not as it should be is kept as the error.
class Reader {
 public:
  bool ok() const { return error_.empty(); }
  const std::string& error() const { return error_; }
  void fail(const std::string& what) {
    if (error_.empty()) error_ = what;
  }

  const Json* member(const Json& object, const char* name) {
    if (object.is_object()) {
      if (const auto found = object.find(name); found != object.end()) return &*found;
    }
    fail(std::string("`") + name + "` is missing");
    return nullptr;
  }
  std::uint64_t number(const Json& object, const char* name) {
    const Json* value = member(object, name);
    if (value == nullptr) return 0;
    if (!value->is_number_unsigned()) {
      fail(std::string("`") + name + "` must be a non-negative integer");
      return 0;
    }
    return value->get<std::uint64_t>();
  }
  std::uint32_t small(const Json& object, const char* name) {
    const std::uint64_t value = number(object, name);
    if (value > UINT32_MAX) fail(std::string("`") + name + "` is too large");
    return static_cast<std::uint32_t>(value);
  }
  std::vector<std::uint32_t> small_numbers(const Json& object, const char* name) {
    std::vector<std::uint32_t> out;
    for (const Json& value : list(object, name)) {
      if (!value.is_number_unsigned() || value.get<std::uint64_t>() > UINT32_MAX) fail(std::string("`") + name + "` must contain only unsigned 32-bit integers");
      else out.push_back(value.get<std::uint32_t>());
    }
    return out;
  }
  std::string text(const Json& object, const char* name) {
    const Json* value = member(object, name);
    if (value == nullptr) return {};
    if (!value->is_string()) {
      fail(std::string("`") + name + "` must be a string");
      return {};
    }
    return value->get<std::string>();
  }
  bool boolean(const Json& object, const char* name) {
    const Json* value = member(object, name);
    if (value != nullptr && value->is_boolean()) return value->get<bool>();
    fail(std::string("`") + name + "` must be true or false");
    return false;
  }
  base::Duration duration(const Json& object, const char* name) {
    const std::uint64_t value = number(object, name);
    if (value > static_cast<std::uint64_t>(INT64_MAX) / 2) fail(std::string("`") + name + "` is too long a duration");
    return base::Duration(static_cast<std::int64_t>(value));
  }
  // Parts per million by which a clock is wrong; at minus a million it would stand still.
  std::int32_t ppm(const Json& object, const char* name) {
    const Json* value = member(object, name);
    if (value == nullptr) return 0;
    const std::int64_t limit = 1'000'000;
    if (!value->is_number_integer() || value->get<std::int64_t>() <= -limit || value->get<std::int64_t>() > limit) {
      fail(std::string("`") + name + "` must be a number above -1000000 and at most 1000000");
      return 0;
    }
    return value->get<std::int32_t>();
  }
  const Json& list(const Json& object, const char* name) {
    const Json* value = member(object, name);
    if (value != nullptr && value->is_array()) return *value;
    fail(std::string("`") + name + "` must be a list");
    return nothing_;
  }
  std::map<std::string, std::uint64_t> numbers(const Json& object, const char* name) {
    std::map<std::string, std::uint64_t> out;
    const Json* value = member(object, name);
    if (value == nullptr || !value->is_object()) {
      fail(std::string("`") + name + "` must be an object");
      return out;
    }
    for (const auto& item : value->items()) {
      if (!item.value().is_number_unsigned()) fail(std::string("`") + name + "." + item.key() + "` must be a non-negative integer");
      else out[item.key()] = item.value().get<std::uint64_t>();
    }
    return out;
  }
  std::uint64_t hex(std::string_view digits) {
    if (digits.empty() || digits.size() > 16) fail("a hexadecimal number is too long or empty");
    const std::optional<std::uint64_t> value = base::parse_number<std::uint64_t>(digits, 16);
    if (!value || digits != base::lower(digits)) fail("a hexadecimal number contains an invalid character");
    return value.value_or(0);
  }
  template <typename Kind>
  Kind kind(const std::string& name, int count) {
    for (int i = 0; i < count; ++i) {
      if (to_text(static_cast<Kind>(i)) == name) return static_cast<Kind>(i);
    }
    fail("`" + name + "` is not a name that this version knows");
    return Kind{};
  }

 private:
  std::string error_;
  const Json nothing_ = Json::array();
};

bool has_shape(const Action& action) { return action.kind == ActionKind::partition || action.kind == ActionKind::cut_leader; }

Json encode(const Action& action) {
  Json out{{"id", action.id}, {"kind", to_text(action.kind)}, {"at_ns", action.at.count()}, {"lasting_ns", action.lasting.count()}};
  if (action.moment != Moment::any) out["moment"] = to_text(action.moment);
  if (action.kind == ActionKind::cut_link) out["client"] = action.client;
  if (action.kind == ActionKind::clock_drift) out["drift_ppm"] = action.ppm;
  if (action.member != 0) out["member"] = action.member;
  if (!action.others.empty()) out["others"] = action.others;
  if (has_shape(action)) out["shape"] = to_text(action.shape);
  if (action.is_back) out["is_back"] = true;
  if (action.is_suspension) out["is_suspension"] = true;
  if (action.hits_leader) out["hits_leader"] = true;
  if (action.aim) out["aim"] = {{"event", action.aim->event}, {"occurrence", action.aim->occurrence}, {"target", to_text(action.aim->target)}};
  if (spoils_a_disk(action.kind) && action.part != Part::store_wal) out["part"] = to_text(action.part);
  if (action.kind == ActionKind::slow_links || action.delay != base::Duration::zero()) out["delay_ns"] = action.delay.count();
  if (action.kind == ActionKind::slow_links) out["bytes_per_second"] = action.bytes_per_second;
  return out;
}

Action decode_action(Reader& reader, const Json& json) {
  Action action;
  action.id = reader.small(json, "id");
  action.kind = reader.kind<ActionKind>(reader.text(json, "kind"), kActionKindCount);
  action.at = reader.duration(json, "at_ns");
  action.lasting = reader.duration(json, "lasting_ns");
  if (json.is_object() && json.contains("moment")) action.moment = reader.kind<Moment>(reader.text(json, "moment"), kMomentCount);
  if (json.is_object() && json.contains("client")) action.client = reader.small(json, "client");
  if (action.kind == ActionKind::clock_drift) action.ppm = reader.ppm(json, "drift_ppm");
  if (json.is_object() && json.contains("member")) action.member = reader.small(json, "member");
  if (json.is_object() && json.contains("others")) action.others = reader.small_numbers(json, "others");
  // Traces of before clocks could jump back do not say that one does not.
  if (json.is_object() && json.contains("is_back")) action.is_back = reader.boolean(json, "is_back");
  if (json.is_object() && json.contains("is_suspension")) action.is_suspension = reader.boolean(json, "is_suspension");
  if (json.is_object() && json.contains("hits_leader")) action.hits_leader = reader.boolean(json, "hits_leader");
  if (json.is_object() && json.contains("aim")) {
    const Json& aim = json["aim"];
    action.aim = {reader.text(aim, "event"), reader.small(aim, "occurrence"), reader.kind<Target>(reader.text(aim, "target"), kTargetCount)};
  }
  if (has_shape(action)) action.shape = reader.kind<Shape>(reader.text(json, "shape"), kShapeCount);
  if (json.is_object() && json.contains("part")) action.part = reader.kind<Part>(reader.text(json, "part"), kPartCount);
  if (action.kind == ActionKind::slow_links || (json.is_object() && json.contains("delay_ns"))) action.delay = reader.duration(json, "delay_ns");
  if (action.kind == ActionKind::slow_links) action.bytes_per_second = reader.number(json, "bytes_per_second");
  return action;
}

Broken decode_broken(Reader& reader, const Json& json) {
  Broken broken;
  broken.member = reader.small(json, "member");
  broken.ailment = reader.kind<Ailment>(reader.text(json, "ailment"), kAilmentCount);
  return broken;
}

Operation decode_operation(Reader& reader, const Json& json) {
  Operation operation;
  operation.client = reader.small(json, "client");
  operation.number = reader.small(json, "number");
  operation.at = reader.duration(json, "at_ns");
  operation.what = reader.text(json, "what");
  return operation;
}

std::string one_line_of(const Json& json) { return json.dump(-1, ' ', true, Json::error_handler_t::replace); }

// Each member of an object begins a line. Each element of an array is one whole line, which a user can search for or delete.
std::string lines_of(const Json& json, std::size_t depth) {
  if (!json.is_structured() || json.empty()) return one_line_of(json);
  std::string lines;
  for (const auto& item : json.items()) {
    if (!lines.empty()) lines += ",\n";
    lines.append(depth + 1, ' ');
    if (json.is_array()) lines += one_line_of(item.value());
    else lines += one_line_of(item.key()) + ": " + lines_of(item.value(), depth + 1);
  }
  lines += "\n" + std::string(depth, ' ');
  return json.is_array() ? "[\n" + lines + "]" : "{\n" + lines + "}";
}

}  // namespace

std::string encode(const Trace& trace) {
  const Plan& plan = trace.plan;
  Json json;
  json["lockstep_trace"] = kFormat;
  json["build"] = trace.build;
  json["scenario"] = plan.scenario;
  json["seed"] = plan.seed;
  json["verdict"] = {{"kind", to_text(trace.verdict.kind)}, {"oracle", trace.verdict.oracle}, {"message", trace.verdict.message}};
  json["digest"] = base::to_text(trace.digest);
  json["members"] = plan.members;
  if (plan.learners > 0) json["learners"] = plan.learners;
  if (plan.spares > 0) json["spares"] = plan.spares;
  json["clients"] = plan.clients;
  json["faults_until_ns"] = plan.faults_until.count();
  json["duration_ns"] = plan.duration.count();
  if (plan.is_focused) json["is_focused"] = true;
  json["turn_cost_ns"] = plan.turn_cost.count();
  json["rates_per_million"] = plan.rates;
  json["sizes"] = plan.sizes;
  if (!plan.speaks_later.empty()) json["speaks_later"] = plan.speaks_later;
  json["actions"] = Json::array();
  for (const Action& action : plan.actions) json["actions"].push_back(encode(action));
  if (!plan.broken.empty()) {
    json["broken"] = Json::array();
    for (const Broken& broken : plan.broken) json["broken"].push_back({{"member", broken.member}, {"ailment", to_text(broken.ailment)}});
  }
  json["operations"] = Json::array();
  for (const Operation& operation : plan.operations) {
    json["operations"].push_back({{"client", operation.client}, {"number", operation.number},
                                  {"at_ns", operation.at.count()}, {"what", operation.what}});
  }
  json["pins"] = Json::object();
  for (const auto& pin : plan.pins) json["pins"][hex16(pin.first)] = hex16(pin.second);
  return lines_of(json, 0) + "\n";
}

base::Result<Trace> decode_trace(std::string_view text) {
  const Json json = Json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return base::fail(base::Code::invalid, "not a trace: " + syntax_error_in(text));
  if (!json.is_object()) return base::fail(base::Code::invalid, "not a trace: this is not a JSON object");
  Reader reader;
  if (const std::uint64_t format = reader.number(json, "lockstep_trace"); reader.ok() && format != kFormat) {
    return base::fail(base::Code::invalid, "the trace has format " + std::to_string(format) + "; this version reads format 1");
  }
  Trace trace;
  Plan& plan = trace.plan;
  trace.build = reader.text(json, "build");
  plan.scenario = reader.text(json, "scenario");
  plan.seed = reader.number(json, "seed");
  if (const Json* verdict = reader.member(json, "verdict"); verdict != nullptr) {
    trace.verdict.kind = reader.kind<VerdictKind>(reader.text(*verdict, "kind"), 5);
    trace.verdict.oracle = reader.text(*verdict, "oracle");
    trace.verdict.message = reader.text(*verdict, "message");
  }
  const std::string digest = reader.text(json, "digest");
  if (digest.size() == 32) trace.digest = {reader.hex(digest.substr(0, 16)), reader.hex(digest.substr(16))};
  else reader.fail("`digest` does not have 32 hexadecimal digits");
  plan.members = reader.small(json, "members");
  if (json.contains("learners")) plan.learners = reader.small(json, "learners");
  if (json.contains("spares")) plan.spares = reader.small(json, "spares");
  plan.clients = reader.small(json, "clients");
  plan.faults_until = reader.duration(json, "faults_until_ns");
  plan.duration = reader.duration(json, "duration_ns");
  if (json.contains("is_focused")) plan.is_focused = reader.boolean(json, "is_focused");
  // Traces of before this was drawn have none.
  if (json.contains("turn_cost_ns")) plan.turn_cost = reader.duration(json, "turn_cost_ns");
  plan.rates = reader.numbers(json, "rates_per_million");
  plan.sizes = reader.numbers(json, "sizes");
  if (json.contains("speaks_later")) plan.speaks_later = reader.small_numbers(json, "speaks_later");
  for (const Json& action : reader.list(json, "actions")) plan.actions.push_back(decode_action(reader, action));
  for (const Json& operation : reader.list(json, "operations")) plan.operations.push_back(decode_operation(reader, operation));
  if (json.contains("broken")) {
    for (const Json& broken : reader.list(json, "broken")) plan.broken.push_back(decode_broken(reader, broken));
  }
  if (const std::string wrong = contradiction(plan); !wrong.empty()) reader.fail(wrong);
  if (const Json* pins = reader.member(json, "pins"); pins != nullptr && pins->is_object()) {
    for (const auto& pin : pins->items()) {
      if (!pin.value().is_string()) reader.fail("a pin must be a string");
      else plan.pins[reader.hex(pin.key())] = reader.hex(pin.value().get<std::string>());
    }
  }
  if (!reader.ok()) return base::fail(base::Code::invalid, "not a usable trace: " + reader.error());
  return trace;
}

}  // namespace sim

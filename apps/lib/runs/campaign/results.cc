#include "apps/lib/runs/campaign/results.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <type_traits>

namespace runs::campaign::inline lockstep_internal {

namespace {

constexpr std::uint64_t kResultsFormat = 1;
constexpr const char* kResultsFormatField = "lockstep_campaign";

// Each of these lists the fields of a struct once, for writing and for reading.
template <typename Visit>
void each_field(SearchTotals& search, const Visit& visit) {
  visit("scenario", search.scenario);
  visit("strategy", search.strategy);
  visit("batches", search.batches);
  visit("runs", search.runs);
  visit("failures", search.failures);
  visit("cpu_seconds", search.cpu_seconds);
  visit("simulated_seconds", search.simulated_seconds);
  visit("pairs_tried", search.pairs_tried);
  visit("pairs_left", search.pairs_left);
  visit("tries", search.tries);
}

template <typename Visit>
void each_field(Finding& finding, const Visit& visit) {
  visit("cause", finding.cause);
  visit("verdict", finding.verdict);
  visit("oracle", finding.oracle);
  visit("message", finding.message);
  visit("scenario", finding.scenario);
  visit("strategy", finding.strategy);
  visit("seed", finding.seed);
  visit("failures", finding.failures);
  visit("is_examined", finding.is_examined);
}

template <typename Visit>
void each_field(Probe& probe, const Visit& visit) {
  visit("runs", probe.runs);
  visit("note", probe.note);
}

template <typename Visit>
void each_field(Results& results, const Visit& visit) {
  visit("program", results.program);
  visit("build", results.build);
  visit("executable", results.executable);
  visit("seed", results.seed);
  visit("shard", results.shard);
  visit("shards", results.shards);
  visit("started_at", results.started_at);
  visit("is_complete", results.is_complete);
  visit("wall_seconds", results.wall_seconds);
  visit("examining_cpu_seconds", results.examining_cpu_seconds);
  visit("has_replayed", results.has_replayed);
  visit("replays", results.replays);
  visit("findings", results.findings);
  visit("searches", results.searches);
  visit("probes", results.probes);
  visit("exemptions", results.exemptions);
  visit("features", results.features);
  visit("feature_pairs", results.feature_pairs);
}

bool is_optional_field(std::string_view name) { return name == "exemptions" || name == "features" || name == "feature_pairs"; }

template <typename T>
constexpr bool kIsJsonScalar = std::is_arithmetic_v<T> || std::is_same_v<T, std::string>;
template <typename T>
constexpr bool kIsJsonMap = requires { typename T::mapped_type; };

template <typename T>
nlohmann::ordered_json written_value(T& value) {
  if constexpr (kIsJsonScalar<T>) {
    return value;
  } else {
    nlohmann::ordered_json json = nlohmann::ordered_json::object();
    if constexpr (kIsJsonMap<T>) {
      for (auto& [key, element] : value) json[key] = written_value(element);
    } else {
      each_field(value, [&json](const char* name, auto& field) { json[name] = written_value(field); });
    }
    return json;
  }
}

template <typename T>
bool has_type_of(const nlohmann::json& json) {
  if constexpr (std::is_same_v<T, bool>) return json.is_boolean();
  else if constexpr (std::is_same_v<T, std::string>) return json.is_string();
  else if constexpr (std::is_same_v<T, double>) return json.is_number();
  else if constexpr (std::is_same_v<T, std::uint64_t>) return json.is_number_unsigned();
  else return json.is_object();
}

// Sets `wrong` to the name of a field that is missing or has another type.
template <typename T>
void read_value(const nlohmann::json& json, const std::string& name, T& value, std::string& wrong) {
  if (!has_type_of<T>(json)) {
    wrong = name;
  } else if constexpr (kIsJsonScalar<T>) {
    value = json.get<T>();
  } else if constexpr (kIsJsonMap<T>) {
    for (const auto& item : json.items()) read_value(item.value(), item.key(), value[item.key()], wrong);
  } else {
    each_field(value, [&](const char* field_name, auto& field) {
      if (json.contains(field_name)) read_value(json[field_name], field_name, field, wrong);
      else if (!is_optional_field(field_name)) wrong = field_name;
    });
  }
}

}  // namespace

std::uint64_t Results::runs() const {
  std::uint64_t sum = 0;
  for (const auto& [name, search] : searches) sum += search.runs;
  return sum;
}

double Results::search_cpu_seconds() const {
  double sum = 0;
  for (const auto& [name, search] : searches) sum += search.cpu_seconds;
  return sum;
}

std::uint64_t sum_of(const Counts& counts) {
  std::uint64_t sum = 0;
  for (const auto& [name, count] : counts) sum += count;
  return sum;
}

std::string encode(const Results& results) {
  Results fields = results;
  nlohmann::ordered_json json{{kResultsFormatField, kResultsFormat}};
  json.update(written_value(fields));
  return json.dump(1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

base::Result<Results> decode_results(std::string_view text) {
  const nlohmann::json json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || !json.contains(kResultsFormatField))
    return base::fail(base::Code::invalid, "it is incomplete, or not the results of a campaign");
  if (json[kResultsFormatField] != kResultsFormat)
    return base::fail(base::Code::invalid, "it has another format than 1; use the program that wrote it");
  Results results;
  std::string wrong;
  read_value(json, "", results, wrong);
  if (results.shard >= results.shards || results.shards > kShardsMax) wrong = "shards";
  for (const auto& [id, finding] : results.findings) {
    // An ID becomes a part of file names.
    if (id.empty() || id.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) wrong = "findings";
  }
  if (!wrong.empty()) return base::fail(base::Code::invalid, "its field `" + wrong + "` is missing or invalid");
  return results;
}

}  // namespace runs::campaign

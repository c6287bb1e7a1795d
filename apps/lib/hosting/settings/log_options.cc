#include "apps/lib/hosting/settings/log_options.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "apps/lib/hosting/settings/values.h"
#include "core/base/text.h"
#include "io/real/descriptor.h"
#include "io/real/log_file.h"
#include "io/real/log_journal.h"
#include "io/real/log_target.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr std::string_view kDefault = "default";
constexpr std::string_view kStderr = "stderr";
constexpr std::string_view kStdout = "stdout";
constexpr std::string_view kJournal = "systemd/journal";
constexpr std::string_view kNowhere = "/dev/null";

std::unexpected<Refusal> refused_log(std::string text) { return refuse(ExitCode::failed, std::move(text)); }

bool is_stream(std::string_view output) { return output == kDefault || output == kStderr || output == kStdout; }
bool is_file(std::string_view output) { return !is_stream(output) && output != kJournal && output != kNowhere; }
bool has(const std::vector<std::string>& outputs, std::string_view output) {
  return std::find(outputs.begin(), outputs.end(), output) != outputs.end();
}

// Removes duplicates and sorts the outputs, as etcd does.
std::vector<std::string> outputs_of(std::vector<std::string> outputs) {
  std::erase(outputs, "");
  if (outputs.empty()) outputs.emplace_back(kDefault);
  std::sort(outputs.begin(), outputs.end());
  outputs.erase(std::unique(outputs.begin(), outputs.end()), outputs.end());
  return outputs;
}

// Like Go's list of quoted words.
std::string quoted(const std::vector<std::string>& outputs) {
  std::string text = "[";
  for (const std::string& output : outputs) text += (text.size() > 1 ? " \"" : "\"") + output + "\"";
  return text + "]";
}

constexpr std::string_view kInvalid = "invalid log rotation config: ";

// dump() recurses as deeply as the value is nested.
std::string text_of(const nlohmann::json& value) { return value.is_structured() ? std::string("an ") + value.type_name() : value.dump(); }

Parsed<std::uint64_t> whole_number(const std::string& key, const nlohmann::json& value) {
  if (value.is_null()) return std::uint64_t{0};
  if (!value.is_number_integer()) return refused_log(std::string(kInvalid) + key + " must be a whole number, not " + text_of(value));
  // etcd accepts a negative size, and then writes nothing.
  if (!value.is_number_unsigned()) return refused_log(std::string(kInvalid) + key + " must not be negative");
  return value.get<std::uint64_t>();
}

Parsed<io::real::LogRotation> read_rotation(std::string_view text, bool is_etcd) {
  constexpr std::uint64_t kMegabyte = 1U << 20U;
  constexpr std::uint64_t kMegabytesMax = UINT64_MAX / kMegabyte;
  const nlohmann::json json = nlohmann::json::parse(text, nullptr, false);
  if (json.is_discarded()) return refused_log("improperly formatted log rotation config: --log-rotation-config-json is not valid JSON");
  io::real::LogRotation rotation;
  if (json.is_null()) return rotation;
  if (!json.is_object()) return refused_log(std::string(kInvalid) + R"(expected an object such as {"maxsize": 100, "maxbackups": 5})");
  for (const auto& [name, value] : json.items()) {
    const std::string key = base::lower(name);
    if (key == "localtime" || key == "compress") {
      if (!value.is_boolean() && !value.is_null())
        return refused_log(std::string(kInvalid) + key + " must be true or false, not " + text_of(value));
      (key == "compress" ? rotation.compresses : rotation.uses_local_time) = value.is_boolean() && value.get<bool>();
    } else if (key == "maxsize" || key == "maxage" || key == "maxbackups") {
      const Parsed<std::uint64_t> number = whole_number(key, value);
      if (!number) return std::unexpected(number.error());
      if (key == "maxage") rotation.days_max = *number;
      else if (key == "maxbackups") rotation.backups_max = *number;
      else if (*number > 0) rotation.bytes_max = std::min(*number, kMegabytesMax) * kMegabyte;
    } else if (!is_etcd) {
      return refused_log(std::string(kInvalid) + "unknown key " + name + "; use maxsize, maxage, maxbackups, localtime or compress");
    }
  }
  return rotation;
}

}  // namespace

Parsed<LogOptions> read_log(const Settings& settings) {
  LogOptions options;
  options.program = settings.program->name();
  const std::string_view logger = settings.has_flag("logger") ? settings.get("logger") : "";
  if (logger == "capnslog") return refused_log("--logger=capnslog is removed in v3.5");
  if (!logger.empty() && logger != "zap") return refused_log("unknown logger option \"" + std::string(logger) + "\"");
  options.outputs = outputs_of(settings.list("log-outputs"));
  const bool is_several = options.outputs.size() > 1;
  if (is_several && has(options.outputs, kDefault)) return refused_log("multi logoutput for \"default\" is not supported yet");
  if (parse_boolean(settings.get("enable-log-rotation")) == true) {
    const auto files =
        std::count_if(options.outputs.begin(), options.outputs.end(), [](const std::string& output) { return !is_stream(output); });
    if (files > 1 || (files == 0 && !(is_several && settings.program->is_etcd()))) {
      return refused_log(settings.program->is_etcd() ? "--log-outputs requires a single file path when --log-rotate-config-json is defined"
                                                     : "--enable-log-rotation requires a single file path in --log-outputs");
    }
    const Parsed<io::real::LogRotation> rotation = read_rotation(settings.get("log-rotation-config-json"), settings.program->is_etcd());
    if (!rotation) return std::unexpected(rotation.error());
    options.rotation = *rotation;
  }
  if (is_several && has(options.outputs, kJournal)) {
    return refused_log("running with systemd/journal but other '--log-outputs' values (" + quoted(options.outputs) +
                       ") are configured with 'default'; override 'default' value with something else");
  }
  const std::string_view format = settings.get("log-format");
  if (format == "console") options.format = io::real::LogFormat::console;
  else if (!format.empty() && format != "json")
    return refused_log("unknown log format: " + std::string(format) + ", supported values json, console");
  if (has(options.outputs, kNowhere)) options.outputs = {std::string(kNowhere)};
  return options;
}

bool has_log_files(const LogOptions& options) { return std::any_of(options.outputs.begin(), options.outputs.end(), is_file); }

base::Status look_at_log(const LogOptions& options) {
  for (const std::string& output : options.outputs) {
    if (!is_file(output)) continue;
    std::error_code error;
    std::string place = output;
    if (!std::filesystem::exists(output, error)) {
      place = std::filesystem::path(output).parent_path().string();
      if (place.empty()) place = ".";
      if (options.rotation && !std::filesystem::exists(place, error)) continue;  // rotation creates the directory
    } else if (std::filesystem::is_directory(output, error)) {
      return base::fail(io::real::sink_error(output, EISDIR));
    }
    if (::access(place.c_str(), W_OK) != 0) return base::fail(io::real::sink_error(output, errno));
  }
  return {};
}

base::Result<std::vector<std::unique_ptr<io::real::LogTarget>>> open_log_targets(const LogOptions& options) {
  std::vector<std::unique_ptr<io::real::LogTarget>> targets;
  for (const std::string& output : options.outputs) {
    if (output == kNowhere) continue;
    if (output == kJournal) {
      auto journal = io::real::LogJournal::open(std::string(io::real::kJournalSocket), options.program);
      if (!journal) return base::fail(journal.error());
      targets.push_back(std::move(*journal));
    } else if (is_stream(output)) {
      targets.push_back(std::make_unique<io::real::LogDescriptor>(output == kStdout ? STDOUT_FILENO : STDERR_FILENO));
    } else {
      // Opening a FIFO blocks until it has a reader. If it has none yet, this process holds the read end until it exits, and the pipe
      // buffers the first lines.
      constexpr int kAtOnce = O_NONBLOCK | O_CLOEXEC | O_NOCTTY;
      const io::real::Descriptor probe(::open(output.c_str(), O_WRONLY | kAtOnce));
      if (!probe.is_open() && errno == ENXIO) static_cast<void>(::open(output.c_str(), O_RDONLY | kAtOnce));
      auto file = io::real::LogTextFile::open(output, options.rotation);
      if (!file) return base::fail(file.error());
      targets.push_back(std::move(*file));
    }
  }
  return targets;
}

base::Result<std::shared_ptr<io::real::LogWriter>> open_log(const LogOptions& options) {
  auto targets = open_log_targets(options);
  if (!targets) return base::fail(targets.error());
  auto writer = std::make_shared<io::real::LogWriter>(std::move(*targets));
  writer->flush_at_abort();
  return writer;
}

}  // namespace hosting

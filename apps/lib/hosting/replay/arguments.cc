#include "apps/lib/hosting/replay/arguments.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "apps/lib/flight/recording_directory.h"
#include "apps/lib/hosting/settings/options.h"
#include "core/base/number.h"

namespace hosting::inline lockstep_internal {

std::string recording_directory_at(const std::string& path) {
  const std::filesystem::path directory = std::filesystem::path(path) / hosting::kFlightDirectoryName;
  std::error_code ignored;
  return std::filesystem::is_directory(directory, ignored) ? directory.string() : path;
}

base::Result<std::vector<flight::Recording>> recordings_named(const runs::Flags& flags) {
  if (flags.words().empty()) return base::fail(base::Code::invalid, "name a recording");
  std::vector<flight::Recording> all;
  for (const std::string& word : flags.words()) {
    if (::access(word.c_str(), R_OK) != 0) return flight::system_failure(word);
    const std::string path = flight::is_recording(word) ? word : recording_directory_at(word) + flight::kCurrent;
    if (!flight::is_recording(path)) {
      return base::fail(base::Code::not_found,
                        word +
                            " is not a recording, and has no current recording. Start the member with --flight-recorder-bytes to record; "
                            "`lockstep flight list DATA-DIR` lists the recordings");
    }
    base::Result<flight::Recording> one = flight::open_recording(path);
    if (!one) return base::fail(one.error());
    all.push_back(std::move(*one));
  }
  return all;
}

base::Result<flight::Recording> recording_named(const runs::Flags& flags) {
  if (flags.words().size() > 1) return base::fail(base::Code::invalid, "name only one recording");
  base::Result<std::vector<flight::Recording>> all = recordings_named(flags);
  if (!all) return base::fail(all.error());
  return std::move(all->front());
}

base::Result<std::uint64_t> positive_flag(const runs::Flags& flags, std::string_view name) {
  const std::string text = flags.text(name);
  const std::uint64_t number = base::parse_number<std::uint64_t>(text).value_or(0);
  if ((flags.has(name) || !text.empty()) && number == 0) {
    return runs::bad_value({std::string(name), text}, "a number of 1 or more");
  }
  return number;
}

}  // namespace hosting

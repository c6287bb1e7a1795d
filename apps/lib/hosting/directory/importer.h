// apps/lib/hosting/directory/importer.h: takes over the data directory of another server, before the member starts on it.
#pragma once

#include <string>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/hosting/settings/program.h"
#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

class Importer {
 public:
  virtual bool is_needed(const ProcessOptions& options) const = 0;
  // Returns the lines with which --check describes the import. Changes nothing.
  virtual base::Result<std::string> describe(const Settings& settings, const Host& host) const = 0;
  // Returns 0 when the directory is the member's, or the signal that interrupted the import. `log` is open.
  virtual base::Result<int> run(const Settings& settings, const Host& host, const LogOptions& log) const = 0;

 protected:
  ~Importer() = default;
};

}  // namespace hosting

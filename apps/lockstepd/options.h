// apps/lockstepd/options.h: converts lockstepd's settings to the configuration of an etcd member.
#pragma once

#include <string>

#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/flight/recording.h"
#include "apps/lockstepd/program.h"
#include "core/base/result.h"
#include "core/etcd/config.h"

namespace lockstepd {

struct Options : ProcessOptions {
  etcd::ServerConfig config;
};

// See hosting::read_member(). Leaves to etcd::validate() what that checks.
Parsed<Options> make_options(const Settings& settings, const std::string& default_host, bool is_replay = false);
// Also applies the default memory limit, and validates the result.
Parsed<Options> make_valid_options(const Settings& settings, const Host& host, bool is_replay);

// Returns the configuration of the recorded member, except that it cannot sign tokens.
base::Result<etcd::ServerConfig> config_of(const flight::Head& head);

}  // namespace lockstepd

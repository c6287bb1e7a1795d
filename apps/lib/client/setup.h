// apps/lib/client/setup.h: turns a client's endpoints and certificate files into addresses, and a world that can reach them.
#pragma once

#include <memory>
#include <vector>

#include "apps/lib/client/client_world.h"
#include "core/base/result.h"
#include "io/network.h"
#include "lockstep/client.h"

namespace client::inline lockstep_internal {

struct Setup {
  std::unique_ptr<ClientWorld> world;
  std::vector<io::Address> members;
};

// Fails with `invalid` if the options are wrong. With `Verification::skipped` it uses TLS, and accepts any server certificate.
enum class Verification : bool { required, skipped };
base::Result<Setup> set_up(const lockstep::Client::Options& options, Verification verification = Verification::required);

}  // namespace client

// featuresd: the service of core/service/testing/features.proto as a daemon, for tests and benchmarks. FEATURES_VERSION=1 selects the first release.
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "core/service/testing/test_features.h"

int main(int argc, char** argv) {
  using service::testing::Features;
  const char* const variable = std::getenv("FEATURES_VERSION");  // NOLINT(concurrency-mt-unsafe)
  const std::uint32_t version = variable != nullptr && std::string_view(variable) == "1" ? 1 : 2;
  lockstep::OutboxOptions options;
  std::chrono::seconds timeout(30);
  bool is_loud = false;
  lockstep::Flags flags;
  flags.add("sends-in-flight", options.in_flight_max, "limit of the outbox's calls in flight");
  flags.add("send-timeout", timeout, "timeout of the outbox's calls");
  flags.add("loud", is_loud, "end each of the outbox's responses with `!`");
  flags.check([&timeout] { return timeout.count() > 0 ? "" : "--send-timeout must be positive"; });
  // The first attempt of a request does what its value says.
  const auto deliver = [&is_loud](const features::Row& row, const lockstep::Delivery& delivery) -> lockstep::Result<std::string> {
    while (row.value() == "hang" && delivery.attempt == 1) ::pause();
    if (row.value() == "throw" && delivery.attempt == 1) throw std::runtime_error("thrown on request");
    return "attempt " + std::to_string(delivery.attempt) + (is_loud ? "!" : "");
  };
  return lockstep::serve(argc, argv, flags, [&] {
    lockstep::OutboxOptions own = options;
    own.timeout = timeout;
    return std::make_unique<Features>(version, deliver, own);
  });
}

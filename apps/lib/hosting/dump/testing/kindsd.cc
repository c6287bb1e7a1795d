// kindsd: the service of core/service/testing/test_kinds.h as a daemon.
//
// KINDS_RELEASE=earlier selects a build that lacks most of the tables. With KINDS_TOKENS=1 a caller's name is its bearer token.
#include <cstdlib>
#include <memory>
#include <string>

#include "core/service/testing/test_kinds.h"

int main(int argc, char** argv) {
  using service::testing::Features;
  const bool is_earlier = std::getenv("KINDS_RELEASE") != nullptr;  // NOLINT(concurrency-mt-unsafe)
  const bool has_tokens = std::getenv("KINDS_TOKENS") != nullptr;   // NOLINT(concurrency-mt-unsafe)
  return lockstep::serve(argc, argv, [&] {
    std::unique_ptr<Features> made = is_earlier ? std::make_unique<Features>() : std::make_unique<service::testing::Kinds>();
    if (has_tokens) made->authenticate_with(service::testing::caller_in_token);
    return made;
  });
}

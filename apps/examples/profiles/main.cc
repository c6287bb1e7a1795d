// peopled: one member of the profiles service. If the program's name ends with a digit from 1 to 4, it is that earlier release.
#include <cstdint>
#include <memory>
#include <string_view>

#include "apps/examples/profiles/profiles.h"

int main(int argc, char** argv) {
  const std::string_view name = argc > 0 ? argv[0] : "";
  const bool is_earlier = !name.empty() && name.back() >= '1' && name.back() <= '4';
  const auto release = static_cast<std::uint32_t>(is_earlier ? name.back() - '0' : 5);
  return lockstep::serve(argc, argv, [release] { return std::make_unique<people::ProfileService>(release); });
}

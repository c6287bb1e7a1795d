// profilesd: the releases of profiles.h and last_profiles.h as a daemon.
//
// The program's name selects one: `profiles3` is release 3, and `profiles3-type` is that release with a bug.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "property_tests/process/evolution/last_profiles.h"
#include "property_tests/process/evolution/profiles.h"

namespace {

// Changes the definition as if the author had changed the source.
void plant_bug(std::string_view bug, lockstep::detail::Definition& definition) {
  for (lockstep::detail::TableDefinition& table : definition.tables) {
    if (table.name == "count" && bug == "type") table.value_shape = lockstep::detail::shape_of<std::int64_t>;
    if (table.name == "count" && bug == "rename") table.name = "total";
  }
  if (bug == "method") definition.methods.pop_front();
  if (bug == "index") definition.indexes.back().prefix_of = [](std::string_view /*value*/) { return std::nullopt; };
  if (bug == "write") definition.methods.front().handler = [](auto&&... /*arguments*/) { return lockstep::detail::Outcome(); };
}

std::unique_ptr<lockstep::Service> make_release(std::uint32_t release) {
  if (release == 5) return std::make_unique<service::testing::LastProfiles>();
  auto profiles = std::make_unique<service::testing::Profiles>(release);
  profiles->rows_per_step = 200;
  return profiles;
}

}  // namespace

int main(int argc, char** argv) {
  std::string_view name = argv[0];
  name.remove_prefix(name.rfind('/') + 1);
  const std::size_t digit = name.find_first_of("12345");
  return lockstep::serve(argc, argv, [&] {
    std::unique_ptr<lockstep::Service> made =
        make_release(digit == std::string_view::npos ? 1 : static_cast<std::uint32_t>(name[digit] - '0'));
    plant_bug(name.substr(name.find('-') + 1), lockstep::detail::definition_of(*made));
    return made;
  });
}

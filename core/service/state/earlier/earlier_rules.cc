#include "core/service/state/earlier/earlier_rules.h"

#include <string>

#include "core/node/level_list.h"

namespace service::inline lockstep_internal {

using node::Level;

namespace {

// From this level on the header has the level. No release has written it.
constexpr Level kFirstLevelInHeader{20};

}  // namespace

const EarlierRules* EarlierRules::at(Level level) {
  static constexpr EarlierRules kOf03(Era::release_0_3);
  static constexpr EarlierRules kOf04(Era::release_0_4);
  static constexpr EarlierRules kOf05(Era::release_0_5);
  if (level >= kFirstLevelInHeader) return nullptr;
  if (level >= Level::release_0_5) return &kOf05;
  return level >= Level::release_0_4 ? &kOf04 : &kOf03;
}

lockstep::detail::FieldOrder EarlierRules::field_order() const {
  return era_ >= Era::release_0_4 ? lockstep::detail::FieldOrder::by_number : lockstep::detail::FieldOrder::unknown_last;
}

base::Status check_has_rules(Level level) {
  // Level 21 lacks only a format of the store, so tests can use it for a build below the floor.
  if (level > kFirstLevelInHeader) return {};
  if (level <= Level::release_0_3 || level == Level::release_0_4 || level == Level::release_0_5) return {};
  return base::fail(base::Code::invalid, "the log has an entry of feature level " + std::to_string(node::to_number(level)) +
                                             ", which no release has written; run release 0.6.0 until it has applied the log");
}

// Any release that knows the table can run at the result.
Level lowest_level_with(std::string_view table) {
  for (const std::string_view name : {"$schema", "$keys", "$parked", "$failed", "$lost"}) {
    if (table == name) return Level::release_0_5;
  }
  return table == "$skipped" || table == "$crashes" ? Level::release_0_4 : Level::release_0_3;
}

}  // namespace service

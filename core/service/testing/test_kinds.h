// core/service/testing/test_kinds.h: version 3 of the service in test_features.h, which begins with rows of every kind of table and type.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <tuple>
#include <utility>

#include "core/service/kinds.pb.h"
#include "core/service/testing/test_features.h"

namespace service::testing {

inline lockstep::Result<std::string> caller_in_token(const lockstep::Metadata& metadata) {
  if (metadata.bearer_token().empty()) return lockstep::Error{lockstep::Code::unauthenticated, "no token"};
  return std::string(metadata.bearer_token());
}

// Its outbox never gets a response.
class Kinds final : public Features {
 public:
  enum class Size : std::uint8_t { small, large };
  using Date = std::chrono::sys_time<std::chrono::milliseconds>;

  Kinds() : Features(3, refuse) { on_version(3, &Kinds::fill); }

 private:
  static lockstep::Result<std::string> refuse(const Row& /*row*/, const lockstep::Delivery& /*delivery*/) {
    return lockstep::Error{lockstep::Code::unavailable, "closed"};
  }

  void fill(lockstep::Write& /*at*/) {
    kinds::Item item;
    item.set_display_name("lamp");
    item.set_balance(std::numeric_limits<std::int64_t>::min());
    item.set_serial(std::numeric_limits<std::uint64_t>::max());
    item.set_weight(1.5);
    item.set_is_sold(true);
    item.set_photo("\xff\xfe");
    item.set_colour(kinds::RED);
    item.add_tags("old");
    (*item.mutable_stock())["oslo"] = 3;
    item.mutable_part()->set_display_name("bulb");
    item.mutable_made()->set_seconds(86400);
    items_.put({"ann", -7}, item);
    items_.put({"ann", 2}, {});
    kinds::Item unweighed;
    unweighed.set_weight(std::numeric_limits<double>::quiet_NaN());
    items_.put({"anna", 1}, unweighed);
    events_.put({Date(std::chrono::milliseconds(-1500)), kinds::RED}, {true, Size::large, std::chrono::minutes(2)});
    names_.insert("plain");
    names_.insert("\xff\x01");
    total_.set(std::numeric_limits<std::uint64_t>::max());
    alarms_.set(5, lockstep::Time(std::chrono::hours(1000)));
    // The bytes are no message, as after a change of the table's type. No message has a field 0, so a write does not check for one.
    lockstep::detail::definition_of(*this).run.rows->put(misfits_id_, lockstep::detail::encode(std::int32_t{1}), std::string(2, '\0'));
  }
  void ring(lockstep::Write& /*at*/, const std::uint64_t& /*key*/) {}

  lockstep::Table<std::pair<std::string, std::int32_t>, kinds::Item> items_{this, "items"};
  lockstep::Table<std::pair<Date, kinds::Colour>, std::tuple<bool, Size, std::chrono::minutes>> events_{this, "events"};
  lockstep::Set<std::string> names_{this, "names"};
  lockstep::Value<std::uint64_t> total_{this, "total"};
  lockstep::Timers<std::uint64_t> alarms_{this, "alarms", &Kinds::ring};
  const lockstep::detail::TableId misfits_id_ = lockstep::detail::definition_of(*this).tables.size();
  lockstep::Table<std::int32_t, kinds::Item> misfits_{this, "misfits"};
  lockstep::Set<bool> same_name_in_sql_{this, "Names"};
};

}  // namespace service::testing

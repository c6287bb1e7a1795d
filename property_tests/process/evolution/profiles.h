// property_tests/process/evolution/profiles.h: the first four releases of a service. last_profiles.h has the fifth.
//
//   1  Profiles are stored by number, with an index of their names. Send puts one into an outbox, and each has a reminder.
//   2  A task copies them into a table whose keys are strings, with another index. Writes go to both.
//   3  The old table, its index and that task are dropped, and Send is retired.
//   4  The outbox and the reminders are dropped.
#pragma once

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <stdexcept>
#include <string>

#include "features.pb.h"
#include "lockstep/service.h"

namespace service::testing {

class Profiles : public lockstep::Service {
 public:
  using Row = features::Row;

  explicit Profiles(std::uint32_t release = 4) : Service("features.Rows", release) {
    reads_may_throw();
    method("Put", &Profiles::put);
    method("Load", &Profiles::load);
    method("Get", &Profiles::get);
    MethodOptions send = method("Send", &Profiles::send);
    on_version(1, &Profiles::begin);
    if (release < 2) return;

    people_.emplace(this, "people");
    by_owner_.emplace(this, "by_owner", *people_, &Row::owner, lockstep::since(2));
    copies_.emplace(this, "copies", &Profiles::copy_some);
    on_version(2, &Profiles::start_copy);
    if (release < 3) return;

    for (const char* const name : {"users", "by_name", "copies"}) drop(name, lockstep::since(3));
    send.until(3);
    if (release < 4) return;

    drop("mails", lockstep::since(4));
    drop("reminders", lockstep::since(4)).discard_pending_work();
  }

  // Nothing erases a profile, so the migration must keep their number.
  bool has_all_profiles(const lockstep::Read& at) const { return count_.get() == (at.version >= 3 ? people_->size() : users_.size()); }

  static lockstep::Result<std::string> deliver(const Row& row, const lockstep::Delivery& /*delivery*/) {
    if (row.value() == "undeliverable") return lockstep::Error{lockstep::Code::unavailable, "no such mailbox"};
    return std::string("sent");
  }
  lockstep::Outbox<Row, std::string> mails{this, "mails", deliver, &Profiles::on_sent};

  std::uint32_t rows_per_step = 2;

 private:
  void begin(lockstep::Write& /*at*/) { count_.set(0); }

  void store(const lockstep::Write& at, const Row& row) {
    const std::string key = std::to_string(row.count());
    if (at.version >= 3 ? !people_->contains(key) : !users_.contains(row.count())) count_.set(count_.get() + 1);
    if (at.version < 3) users_.put(row.count(), row);
    if (at.version >= 2) people_->put(key, row);
  }

  // `count` is the profile's number, and `position` the milliseconds until its reminder.
  Row put(lockstep::Write& at, const Row& row) {
    store(at, row);
    if (at.version < 4 && row.position() > 0) reminders_.set(row.count(), at.now + std::chrono::milliseconds(row.position()));
    return {};
  }

  // Stores `position` profiles, from the number `count` on.
  Row load(lockstep::Write& at, const Row& first) {
    for (Row row = first; row.count() < first.count() + first.position(); row.set_count(row.count() + 1)) store(at, row);
    return {};
  }

  Row get(const lockstep::Read& at, const Row& request) const {
    return (at.version >= 3 ? people_->get(std::to_string(request.count())) : users_.get(request.count())).value_or(Row());
  }

  Row send(lockstep::Write& /*at*/, const Row& row) {
    mails.add(row);
    return {};
  }
  void on_sent(lockstep::Write& /*at*/, const Row& row, const std::string& /*response*/) { notified_.insert(row.count()); }
  void on_reminder(lockstep::Write& /*at*/, const std::uint32_t& number) { notified_.insert(number); }

  void start_copy(lockstep::Write& /*at*/) {
    if (!users_.empty()) copies_->start(0);
  }

  // The task's key is the next row to copy. Three values stand for rows that a migration's author has not expected.
  lockstep::Step copy_some(lockstep::Write& /*at*/, const std::uint32_t& first) {
    std::uint32_t copied = 0;
    for (const auto& [number, row] : users_.from(first)) {
      if (row.value() == "throws") throw std::invalid_argument("an odd profile");
      if (row.value() == "crashes") std::abort();
      if (copied++ == rows_per_step || row.value() == "never ends") {
        copies_->start(number);
        break;
      }
      people_->put(std::to_string(number), row);
    }
    return lockstep::Step::done;
  }

  lockstep::Table<std::uint32_t, Row> users_{this, "users"};
  lockstep::Index<std::uint32_t, Row, std::string> by_name_{this, "by_name", users_, &Row::name};
  lockstep::Value<std::uint64_t> count_{this, "count"};
  lockstep::Set<std::uint32_t> notified_{this, "notified"};
  lockstep::Timers<std::uint32_t> reminders_{this, "reminders", &Profiles::on_reminder};
  std::optional<lockstep::Table<std::string, Row>> people_;
  std::optional<lockstep::Index<std::string, Row, std::string>> by_owner_;
  std::optional<lockstep::Tasks<std::uint32_t>> copies_;
};

}  // namespace service::testing

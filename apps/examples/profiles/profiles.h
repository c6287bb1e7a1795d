// apps/examples/profiles/profiles.h: five releases of one service. A real build is one release, and needs no `release` or std::optional.
//
//   1  Profiles are stored by number, with an index of their names. Send puts one into an outbox, and each may have a reminder.
//   2  They are copied into a table whose keys are strings, with another index.
//   3  Handlers use that table. The old one and its index are dropped, and Send is retired.
//   4  The outbox and the reminders are dropped.
//   5  The balances are rewritten from text to cents.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "lockstep/service.h"
#include "profiles.pb.h"

namespace people {

class ProfileService : public lockstep::Service {
 public:
  explicit ProfileService(std::uint32_t release = 5) : Service("people.Profiles", release) {
    reads_may_throw();
    method("Put", &ProfileService::put);
    method("Get", &ProfileService::get);
    MethodOptions send = method("Send", &ProfileService::send);
    add_invariant("no profile is lost", &ProfileService::has_all_profiles);
    if (release < 2) return;

    people_.emplace(this, "people");
    by_team_.emplace(this, "by_team", *people_, &Profile::team, lockstep::since(2));
    migrate_by_copy("text_keys", lockstep::since(2), users_, *people_, with_text_key);
    if (release < 3) return;

    for (const char* const name : {"users", "by_name"}) drop(name, lockstep::since(3));
    send.until(3);
    if (release < 4) return;

    drop("mails", lockstep::since(4));
    drop("reminders", lockstep::since(4)).discard_pending_work();
    if (release < 5) return;

    migrate_in_place("cents", lockstep::since(5), *people_, in_cents).keeps_indexes();
  }

  static lockstep::Result<std::string> deliver(const ProfileId& /*id*/, const lockstep::Delivery& /*delivery*/) { return {"sent"}; }
  lockstep::Outbox<ProfileId, std::string> mails{this, "mails", deliver, &ProfileService::on_sent};

 private:
  static std::string key_of(std::uint32_t id) { return "person/" + std::to_string(id); }
  static std::pair<std::string, Profile> with_text_key(std::uint32_t id, const Profile& profile) { return {key_of(id), profile}; }

  // It throws if the balance is not a number.
  static Profile in_cents(const std::string& /*key*/, Profile profile) {
    if (!profile.euros().empty()) profile.set_cents(std::int64_t{100} * std::stoi(profile.euros()));
    profile.clear_euros();
    return profile;
  }

  std::optional<Profile> find(const lockstep::Read& at, std::uint32_t id) const {
    return at.version < 3 ? users_.get(id) : people_->get(key_of(id));
  }
  bool has_all_profiles(const lockstep::Read& at) const { return count_.get() == (at.version < 3 ? users_.size() : people_->size()); }

  Done put(lockstep::Write& at, const PutRequest& request) {
    const lockstep::Time reminder = at.now + std::chrono::milliseconds(request.remind_after_ms());
    for (const Profile& profile : request.profiles()) {
      const std::string key = key_of(profile.id());
      if (!find(at, profile.id())) count_.set(count_.get() + 1);
      if (at.version < 3) users_.put(profile.id(), profile);
      else people_->put(key, at.version < 5 ? profile : in_cents(key, profile));
      if (at.version < 4 && request.remind_after_ms() > 0) reminders_.set(profile.id(), reminder);
    }
    return {};
  }

  lockstep::Result<Profile> get(const lockstep::Read& at, const ProfileId& request) const {
    if (std::optional<Profile> profile = find(at, request.id())) return std::move(*profile);
    return lockstep::Error{lockstep::Code::not_found, "there is no such profile"};
  }

  Done send(lockstep::Write& /*at*/, const ProfileId& request) {
    mails.add(request);
    return {};
  }
  void on_sent(lockstep::Write& /*at*/, const ProfileId& request, const std::string& /*response*/) { notified_.insert(request.id()); }
  void on_reminder(lockstep::Write& /*at*/, const std::uint32_t& id) { notified_.insert(id); }

  lockstep::Table<std::uint32_t, Profile> users_{this, "users"};
  lockstep::Index<std::uint32_t, Profile, std::string> by_name_{this, "by_name", users_, &Profile::name};
  lockstep::Value<std::uint64_t> count_{this, "count"};
  lockstep::Set<std::uint32_t> notified_{this, "notified"};
  lockstep::Timers<std::uint32_t> reminders_{this, "reminders", &ProfileService::on_reminder};
  std::optional<lockstep::Table<std::string, Profile>> people_;
  std::optional<lockstep::Index<std::string, Profile, std::string>> by_team_;
};

}  // namespace people

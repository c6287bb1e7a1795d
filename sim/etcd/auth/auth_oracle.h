// sim/etcd/auth/auth_oracle.h: who is let do what, held against users and roles as the log has them.
//
//   - a command has an effect if whoever wanted it may do it at its place in the log (kv_oracle.h sees to that), it says truly who that is, and its
//     client is told what became of it, with the reason;
//   - all else is answered, or refused for that reason, as the rules say of some moment between question and answer at which the member that was asked
//     stood; unless it may say what it has, of none before the question;
//   - a signed token claims the user and the revision of its login, and is good until its time ends; a forged one never is;
//   - a simple token is good as long as nothing in the log ends it, and is refused only then, when nobody used it for its time, or by a member that has
//     forgotten it (member_states.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/log_entry.h"
#include "core/etcd/command.h"
#include "core/rpc/status.h"
#include "sim/etcd/auth/member_states.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/sizes/clock_errors.h"
#include "sim/verdict.h"

namespace sim::etcd {

// What a member gave to whoever knew a password.
struct HeldToken {
  std::string text;
  std::string user;
  base::LogIndex login;                            // of a simple one
  std::optional<::etcd::TokenClaims> claims = {};  // of a signed one
  bool is_forged = false;
};

struct AuthRequest {
  std::string_view path;
  std::string bytes;
  // What it is in the log; nullopt: nothing of it is decided there.
  std::optional<::etcd::CommandKind> command = {};
  bool may_be_stale = false;  // a member says what it has
};

struct AuthQuery {
  OperationName by;
  OperationName told_as;  // in the story of the run
  std::string words;      // the line
  AuthRequest request;
  std::string user;  // who asks; empty: nobody in particular
  std::optional<HeldToken> token;
  std::uint32_t machine = 0;  // that is asked
  base::Duration at{};
  base::WallTime wall_time;  // then, by a true clock
  base::LogIndex committed;
  MemberStates::Since member;  // that is asked
};

struct AuthCounts {
  std::uint64_t allowed = 0;
  std::uint64_t refused = 0;  // by users and roles
  std::uint64_t changes = 0;  // of those
  std::uint64_t logins = 0;
  std::uint64_t tokens_void = 0;
};

struct AuthRules {
  ClockErrors clocks = {};
  base::Duration token_ttl{};
  bool signs_tokens = false;
  bool has_true_wall_clocks = false;  // of all members
};

class AuthOracle {
 public:
  static constexpr std::string_view kName = "users";
  // `log` has replayed each entry before this one hears of it. All references outlive it.
  AuthOracle(const KvOracle& log, AuthRules rules, Findings& findings) : log_(log), rules_(std::move(rules)), findings_(findings) {}

  void on_committed(const base::Entry& entry, base::Duration now);
  MemberStates& members() { return members_; }

  // Completes the question with what is known now.
  void ask(AuthQuery& question, base::Duration now);
  void on_answer(const AuthQuery& question, std::string_view answer, base::Duration now);
  // False: that is no matter of users and roles.
  bool on_error(const AuthQuery& question, const rpc::Status& status, base::Duration now);
  // Of a question for a token. Nothing: it was wrong.
  std::optional<HeldToken> on_login(const AuthQuery& question, std::string_view answer, base::Duration now);

  // Which of these is the password that the user has; empty: none of them.
  std::string password_of(const std::string& user, const std::vector<std::string>& candidates);
  const UserModel& newest() const { return log_.users().newest(); }
  const AuthCounts& counts() const { return counts_; }

 private:
  struct Committed {
    base::LogIndex index;
    ::etcd::Author author;
    ModelNo no;
  };
  // All that the rules look at, as it was after an entry.
  struct Moment {
    const UserModel& users;
    base::LogIndex index;
    ::etcd::Author who;
    KeysOfLease keys;
  };

  base::LogIndex last() const { return base::LogIndex(times_.size()); }
  // Where the member has been that was asked, and may have answered.
  base::LogIndex first_of(const AuthQuery& question) const {
    return question.request.may_be_stale ? std::min(question.committed, members_.least(question.machine, question.member))
                                         : question.committed;
  }
  base::LogIndex last_of(const AuthQuery& question) const {
    return std::max(first_of(question), std::min(members_.furthest(question.machine), last()));
  }
  bool is_right_password(const std::string& password, const std::string& hash);
  Moment moment(const AuthQuery& question, base::LogIndex index) const;
  bool was_known(const AuthQuery& question, const ::etcd::Author& author) const;
  // What stops it there; `stopped`, which nobody is told: that member would not answer him.
  ModelNo rule(const AuthQuery& question, base::LogIndex index);
  ModelNo rule_of_service(const AuthQuery& question, const Moment& at);
  ModelNo rule_of_login(const AuthQuery& question, const Moment& at);
  bool was_so(const AuthQuery& question, ModelNo no, std::optional<std::int64_t> revision);
  bool may_refuse_for_leader(const AuthQuery& question, ModelNo no) const;
  std::optional<HeldToken> on_signed_login(const AuthQuery& question, HeldToken token, base::Duration now);
  bool is_surely_void(const AuthQuery& question) const;  // its signed token
  bool may_be_unknown(const AuthQuery& question, base::Duration now) const;
  bool was_void_there(const AuthQuery& question) const;
  bool is_in_log(const AuthQuery& question, ModelNo no) const;
  void accuse(const AuthQuery& question, const std::string& what);

  const KvOracle& log_;
  const AuthRules rules_;
  Findings& findings_;
  MemberStates members_;
  AuthCounts counts_;
  std::vector<base::Duration> times_;                                     // of log index 1 and up
  std::map<std::string, std::vector<Committed>> commands_;                // by what was wanted
  std::map<std::pair<std::uint32_t, std::string>, base::Duration> used_;  // when a member last took a token
  std::map<std::pair<std::string, std::string>, bool> passwords_;         // with hashes: whether they fit
};

}  // namespace sim::etcd

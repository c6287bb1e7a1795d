// sim/etcd/auth/auth_oracle.h: checks every permission decision against the users and roles in the committed log.
//
//   - A command takes effect if its author has permission at that point in the log (kv_oracle.h checks this). The command names its true
//     author, and the client receives the result with the right reason.
//   - Any other request succeeds or fails according to the rules in some state that the contacted member was in between request and
//     response. Unless the request allows stale data, that state is no older than the request.
//   - A JWT claims the user and the auth revision of its login, and is valid until it expires. A forged JWT is never valid.
//   - A simple token is valid until a log entry invalidates it. A member may also reject it if it went unused for its TTL, or if the member
//     has forgotten it (member_states.h).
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

namespace sim::etcd::inline lockstep_internal {

// A token that a member issued for a password login.
struct HeldToken {
  std::string text;
  std::string user;
  base::LogIndex login;                            // for a simple token
  std::optional<::etcd::TokenClaims> claims = {};  // for a JWT
  bool is_forged = false;
};

struct AuthRequest {
  std::string_view path;
  std::string bytes;
  // The request's command kind; nullopt if the request does not go through the log.
  std::optional<::etcd::CommandKind> command = {};
  bool may_be_stale = false;  // the member may respond from its local state
};

struct AuthQuery {
  OperationName by;
  OperationName timeline_name;  // its name in the run's timeline
  std::string words;            // the plan line
  AuthRequest request;
  std::string user;  // empty for an anonymous request
  std::optional<HeldToken> token;
  std::uint32_t machine = 0;  // the machine that receives the request
  base::Duration at{};
  base::WallTime wall_time;  // at sending, by the true clock
  base::LogIndex committed;
  MemberStates::Since member;  // the member that receives the request
};

struct AuthCounts {
  std::uint64_t allowed = 0;
  std::uint64_t refused = 0;  // requests that authentication rejected
  std::uint64_t changes = 0;  // changes to users and roles
  std::uint64_t logins = 0;
  std::uint64_t tokens_void = 0;
};

struct AuthRules {
  ClockErrors clocks = {};
  base::Duration token_ttl{};
  bool signs_tokens = false;
  bool has_true_wall_clocks = false;  // on all members
};

class AuthOracle {
 public:
  static constexpr std::string_view kName = "users";
  // `log` must replay each entry before this oracle sees it. All references must outlive the oracle.
  AuthOracle(const KvOracle& log, AuthRules rules, Findings& findings) : log_(log), rules_(std::move(rules)), findings_(findings) {}

  void on_committed(const base::Entry& entry, base::Duration now);
  MemberStates& members() { return members_; }

  // Records the current state in the query. Call it when the request is sent.
  void ask(AuthQuery& question, base::Duration now);
  void on_answer(const AuthQuery& question, std::string_view answer, base::Duration now);
  // Returns false if the error has nothing to do with users and roles.
  bool on_error(const AuthQuery& question, const rpc::Status& status, base::Duration now);
  // Checks a login response. Returns nullopt if the response is wrong.
  std::optional<HeldToken> on_login(const AuthQuery& question, std::string_view answer, base::Duration now);

  // Returns the candidate that is the user's current password, or an empty string.
  std::string password_of(const std::string& user, const std::vector<std::string>& candidates);
  const UserModel& newest() const { return log_.users().newest(); }
  const AuthCounts& counts() const { return counts_; }

 private:
  struct Committed {
    base::LogIndex index;
    ::etcd::Author author;
    ModelNo no;
  };
  // The state that the rules depend on, after one entry.
  struct Moment {
    const UserModel& users;
    base::LogIndex index;
    ::etcd::Author who;
    KeysOfLease keys;
  };

  base::LogIndex last() const { return base::LogIndex(times_.size()); }
  // The range of log indexes at which the contacted member may have responded.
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
  // Why the request fails at this index. `stopped` is never sent to a client: it means that the member would not respond.
  ModelNo rule(const AuthQuery& question, base::LogIndex index);
  ModelNo rule_of_service(const AuthQuery& question, const Moment& at);
  ModelNo rule_of_login(const AuthQuery& question, const Moment& at);
  bool was_so(const AuthQuery& question, ModelNo no, std::optional<std::int64_t> revision);
  bool may_refuse_for_leader(const AuthQuery& question, ModelNo no) const;
  std::optional<HeldToken> on_signed_login(const AuthQuery& question, HeldToken token, base::Duration now);
  bool is_surely_void(const AuthQuery& question) const;  // whether its JWT is certainly invalid
  bool may_be_unknown(const AuthQuery& question, base::Duration now) const;
  bool was_void_there(const AuthQuery& question) const;
  bool is_in_log(const AuthQuery& question, ModelNo no) const;
  void report_violation(const AuthQuery& question, const std::string& what);

  const KvOracle& log_;
  const AuthRules rules_;
  Findings& findings_;
  MemberStates members_;
  AuthCounts counts_;
  std::vector<base::Duration> times_;                                     // commit times, from log index 1
  std::map<std::string, std::vector<Committed>> commands_;                // by command_match_key()
  std::map<std::pair<std::uint32_t, std::string>, base::Duration> used_;  // when a member last accepted a token
  std::map<std::pair<std::string, std::string>, bool> passwords_;         // whether a password matches a hash
};

}  // namespace sim::etcd

#include "sim/etcd/auth/auth_plan.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/etcd/sizes/sizes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using io::sim::Identity;

constexpr std::string_view kAs = "as";
constexpr std::string_view kNobody = "nobody";
constexpr std::string_view kByCertificate = "cert:";

struct VerbWord {
  std::string_view word;
  AuthVerb verb;
  std::size_t least;  // the minimum number of arguments
  std::size_t most;
};
constexpr std::array kVerbs = {
    VerbWord{"login", AuthVerb::login, 1, 1},
    VerbWord{"forget", AuthVerb::forget, 0, 0},
    VerbWord{"move", AuthVerb::move, 0, 0},
    VerbWord{"watch", AuthVerb::watch, 1, 2},
    VerbWord{"lease-grant", AuthVerb::lease_grant, 2, 2},
    VerbWord{"lease-revoke", AuthVerb::lease_revoke, 1, 1},
    VerbWord{"lease-keep", AuthVerb::lease_keep, 1, 1},
    VerbWord{"lease-look", AuthVerb::lease_look, 1, 2},
    VerbWord{"lease-list", AuthVerb::lease_list, 0, 0},
    VerbWord{"members", AuthVerb::members, 0, 0},
    VerbWord{"alarms", AuthVerb::alarms, 0, 0},
    VerbWord{"member-status", AuthVerb::member_status, 0, 0},
    VerbWord{"enable", AuthVerb::enable, 0, 0},
    VerbWord{"disable", AuthVerb::disable, 0, 0},
    VerbWord{"status", AuthVerb::status, 0, 0},
    VerbWord{"user-add", AuthVerb::user_add, 2, 2},
    VerbWord{"user-delete", AuthVerb::user_delete, 1, 1},
    VerbWord{"password", AuthVerb::password, 2, 2},
    VerbWord{"user-grant", AuthVerb::user_grant, 2, 2},
    VerbWord{"user-revoke", AuthVerb::user_revoke, 2, 2},
    VerbWord{"user-get", AuthVerb::user_get, 1, 1},
    VerbWord{"user-list", AuthVerb::user_list, 0, 0},
    VerbWord{"role-add", AuthVerb::role_add, 1, 1},
    VerbWord{"role-delete", AuthVerb::role_delete, 1, 1},
    VerbWord{"permit", AuthVerb::permit, 3, 4},
    VerbWord{"forbid", AuthVerb::forbid, 2, 3},
    VerbWord{"role-get", AuthVerb::role_get, 1, 1},
    VerbWord{"role-list", AuthVerb::role_list, 0, 0},
};

bool has_number(AuthVerb verb) {
  return verb == AuthVerb::lease_grant || verb == AuthVerb::lease_revoke || verb == AuthVerb::lease_keep || verb == AuthVerb::lease_look;
}

bool are_right(const AuthLine& line) {
  const auto is_positive = [](std::string_view word) { return base::parse_number<std::int64_t>(word).value_or(0) > 0; };
  if (has_number(line.verb) && !is_positive(line.words[0])) return false;
  if (line.verb == AuthVerb::lease_grant) return is_positive(line.words[1]);
  if (line.verb == AuthVerb::lease_look) return line.words.size() == 1 || line.words[1] == "keys";
  if (line.verb == AuthVerb::permit) return line.words[1] == "read" || line.words[1] == "write" || line.words[1] == "both";
  return true;
}

}  // namespace

std::string to_text(const AuthLine& line) {
  std::string out = std::string(kAs) + " ";
  if (line.known_by == KnownBy::nothing) out += kNobody;
  if (line.known_by == KnownBy::certificate) out += kByCertificate;
  out += line.user;
  if (line.verb == AuthVerb::kv) return out + " " + to_text(line.operation);
  const auto* const word = std::ranges::find_if(kVerbs, [&](const VerbWord& one) { return one.verb == line.verb; });
  out += " " + std::string(word->word);
  for (const std::string& one : line.words) out += " " + one;
  return out;
}

base::Result<std::optional<AuthLine>> parse_auth_line(std::string_view text) {
  const std::vector<std::string_view> words = base::split_nonempty(text, ' ');
  if (words.empty() || words[0] != kAs) return std::nullopt;
  const auto wrong = [&] { return base::fail(base::Code::invalid, "invalid `as USER ...` line: `" + std::string(text) + "`"); };
  if (words.size() < 3) return wrong();
  AuthLine line;
  if (words[1].starts_with(kByCertificate)) {
    line.known_by = KnownBy::certificate;
    line.user = words[1].substr(kByCertificate.size());
  } else if (words[1] != kNobody) {
    line.known_by = KnownBy::password;
    line.user = words[1];
  }
  const auto* const verb = std::ranges::find_if(kVerbs, [&](const VerbWord& one) { return one.word == words[2]; });
  if (verb == kVerbs.end()) {
    base::Result<KvOperation> operation = parse_operation(text.substr(static_cast<std::size_t>(words[2].data() - text.data())));
    if (!operation) return base::fail(operation.error());
    if (operation->kind == OperationKind::stream) return wrong();
    line.operation = std::move(*operation);
    return line;
  }
  line.verb = verb->verb;
  line.words.assign(words.begin() + 3, words.end());
  if (line.words.size() < verb->least || line.words.size() > verb->most || !are_right(line)) return wrong();
  return line;
}

// --- drawing ------------------------------------------------------------------------------------------

namespace {

constexpr std::uint32_t kUsersPerMillion = 250'000;
constexpr std::uint64_t kUsers = 4;  // besides root
constexpr std::uint64_t kRoles = 4;
constexpr std::uint64_t kKeys = 10;
constexpr std::uint64_t kPasswords = 3;
constexpr std::uint64_t kAuthLeases = 3;
constexpr std::int64_t kFirstLease = 901;  // no other client uses these IDs
constexpr base::Duration kSetUp = std::chrono::seconds(2);

std::string key(std::uint64_t number) { return "p" + std::to_string(number); }

// A braced list evaluates its draws from left to right. Operands and arguments have no fixed order, so compilers would draw different
// plans.
std::string phrase(std::initializer_list<std::string> words) { return base::joined(words, " "); }

class UserDrawer {
 public:
  UserDrawer(Decisions& decisions, base::Duration last, Plan& plan) : decisions_(decisions), last_(last), plan_(plan) {}

  void draw() {
    const std::uint64_t operators = 1 + below("plan-auth-operators", 2);
    for (std::uint64_t one = 0; one < operators; ++one) draw_operator(one);
    const std::uint64_t users = 2 + below("plan-auth-clients", 3);
    for (std::uint64_t one = 0; one < users; ++one) draw_user(one);
  }

 private:
  // Each draw is keyed by the client and its position.
  std::uint64_t below(std::string_view purpose, std::uint64_t bound) {
    return decisions_.below(purpose, Identity{client_, draws_++}, bound);
  }
  base::Duration between(std::string_view purpose, base::Duration from, base::Duration to) {
    return decisions_.between(purpose, Identity{client_, draws_++}, from, to);
  }

  void add(base::Duration at, const std::string& what) { lines_.emplace_back(at, "as " + who_ + " " + what); }
  void finish() {
    std::stable_sort(lines_.begin(), lines_.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
    std::uint32_t number = 0;
    for (auto& [at, what] : lines_) plan_.operations.push_back({plan_.clients, number++, at, std::move(what)});
    lines_.clear();
    ++plan_.clients;
    ++client_;
  }

  std::string user() { return "u" + std::to_string(below("plan-auth-user", kUsers)); }
  std::string role() { return "r" + std::to_string(below("plan-auth-role", kRoles)); }
  std::string password() { return "w" + std::to_string(below("plan-auth-password", kPasswords)); }
  std::string lease() { return std::to_string(kFirstLease + static_cast<std::int64_t>(below("plan-auth-lease", kAuthLeases))); }
  // Usually picks a key that this client's initial permissions cover.
  std::uint64_t place() {
    return below("plan-auth-at-home", 3) == 0 ? below("plan-auth-key", kKeys) : 2 * home_ + below("plan-auth-home-key", 4);
  }
  std::string one_key() { return key(place()); }
  // A single key, a bounded range, or an open-ended range.
  std::string range() {
    const std::uint64_t from = place();
    switch (below("plan-auth-range-kind", 10)) {
      case 0: return key(from) + " *";
      case 1: return from + 1 < kKeys ? key(from) + " " + key(from + 1) : key(from);
      case 2: return from + 1 < kKeys ? key(from) + " " + key(from + 1 + below("plan-auth-range-end", kKeys - from - 1)) : key(from);
      default: return key(from);
    }
  }
  std::string permission(const std::string& role) {
    constexpr std::array<std::string_view, 3> kTypes = {"read", "write", "both"};
    return phrase({"permit", role, std::string(kTypes[below("plan-auth-type", kTypes.size())]), range()});
  }

  // --- operators that change users and roles

  void draw_operator(std::uint64_t number) {
    who_ = below("plan-auth-operator-certificate", 2) == 0 ? "cert:root" : "root";
    if (number == 0) set_up();
    const std::uint64_t changes = 15 + below("plan-auth-changes", 60);
    for (std::uint64_t one = 0; one < changes; ++one) change(between("plan-auth-change-at", kSetUp * 2, plan_.faults_until));
    add(last_, "status");
    finish();
  }

  void set_up() {
    add(kSetUp, "user-add root w0");
    add(kSetUp, "user-grant root root");
    for (std::uint64_t one = 0; one < kRoles; ++one) {
      const std::string role = "r" + std::to_string(one);
      add(kSetUp, "role-add " + role);
      add(kSetUp, "permit " + role + " both " + key(2 * one) + " " + key(2 * one + 2));
      add(kSetUp, "permit " + role + " write " + key(2 * one + 2));
      add(kSetUp, "permit " + role + " read " + key(2 * one + 3));
      add(kSetUp, permission(role));
    }
    for (std::uint64_t one = 0; one < kUsers; ++one) {
      const std::string name = "u" + std::to_string(one);
      add(kSetUp, "user-add " + name + " " + password());
      add(kSetUp, "user-grant " + name + " r" + std::to_string(one));
      add(kSetUp, "user-grant " + name + " " + role());
    }
    add(kSetUp, "enable");
  }

  void change(base::Duration at) {
    switch (below("plan-auth-change", 20)) {
      case 0:
      case 1:
      case 2:
      case 3: return add(at, permission(role()));
      case 4:
      case 5:
      case 6: return add(at, phrase({"forbid", role(), range()}));
      case 7:
      case 8:
      case 9: return add(at, phrase({"user-grant", user(), role()}));
      case 10:
      case 11: return add(at, phrase({"user-revoke", user(), role()}));
      case 12:
      case 13: {
        const std::string name = user();
        passwords_.emplace_back(name, at);
        return add(at, "password " + name + " " + password());
      }
      case 14: {
        const std::string name = user();
        add(at, "user-delete " + name);
        const base::Duration back = at + draw_short_delay();
        add(back, "user-add " + name + " " + (below("plan-auth-no-password", 4) == 0 ? "none" : password()));
        const base::Duration granted = at + draw_short_delay();
        return add(granted, "user-grant " + name + " " + role());
      }
      case 15: {
        const std::string name = role();
        add(at, "role-delete " + name);
        add(at + draw_short_delay(), "role-add " + name);
        const base::Duration permitted = at + draw_short_delay();
        return add(permitted, permission(name));
      }
      case 16: add(at, "disable"); return add(at + draw_short_delay(), "enable");
      case 17: return add(at, "user-get " + user());
      // Attaches to other users' leases a key that they may neither read nor delete.
      default: return add(at, phrase({"put", one_key(), "30", "lease=" + lease()}));
    }
  }
  base::Duration draw_short_delay() { return between("plan-auth-soon", std::chrono::milliseconds(1), std::chrono::milliseconds(1500)); }

  // --- users with limited permissions

  void draw_user(std::uint64_t number) {
    const std::string name = "u" + std::to_string(number % kUsers);
    constexpr std::uint64_t kKinds = 8;
    const std::uint64_t kind = below("plan-auth-known-by", kKinds);
    home_ = number % kUsers;
    who_ = kind == 0 ? std::string(kNobody) : kind < 3 ? std::string(kByCertificate) + name : name;
    const std::uint64_t requests = 60 + below("plan-auth-requests", 140);
    for (std::uint64_t one = 0; one < requests; ++one) add_random_request(between("plan-auth-request-at", kSetUp, plan_.faults_until));
    // Logs in while the user's password is being changed.
    for (const auto& [whose, at] : passwords_) {
      if (whose != who_) continue;
      const base::Duration before = at - between("plan-auth-login-before", std::chrono::milliseconds(1), std::chrono::milliseconds(50));
      add(before, "forget");
      add(before, get());
    }
    add(last_, "put " + one_key() + " 20");
    add(last_, "get " + one_key());
    finish();
  }

  std::string put(const std::string& name) {
    std::string out = "put " + name + " " + std::to_string(10 + below("plan-auth-bytes", 60));
    if (below("plan-auth-put-lease", 3) == 0) out += " lease=" + lease();
    if (below("plan-auth-put-prev", 2) == 0) out += " prev";
    return out;
  }
  std::string get() {
    std::string out = "get " + range();
    if (below("plan-auth-serializable", 4) == 0) out += " serializable";
    return out;
  }
  std::string erase() {
    const std::string what = below("plan-auth-delete-all", 4) == 0 ? one_key() + " *" : range();
    return "delete " + what + (below("plan-auth-delete-prev", 4) == 0 ? " prev" : "");
  }

  // A transaction must not write a key twice (behaviour reference §2.4), so a key that is already written is read instead.
  std::string part(std::uint64_t depth) {
    const std::uint64_t kind = below("plan-auth-part", depth < 3 ? 9 : 7);
    if (kind >= 7) return txn(depth + 1);
    const std::string name = one_key();
    if (kind >= 5 || !taken_.insert(name).second) return get();
    return kind < 4 ? put(name) : "delete " + name;
  }
  std::string parts(std::uint64_t depth) {
    std::string out = "[";
    const std::uint64_t count = below("plan-auth-parts", 3);
    for (std::uint64_t one = 0; one < count; ++one) out += (one == 0 ? " " : " ; ") + part(depth);
    return out + " ]";
  }
  std::string txn(std::uint64_t depth) {
    if (depth == 0) taken_.clear();
    std::string out = "txn [";
    if (below("plan-auth-compares", 2) == 0) out += " " + one_key() + " mod = seen";
    out += " ] ";
    out += parts(depth);
    return out + " " + parts(depth);
  }

  void add_random_request(base::Duration at) {
    constexpr std::array<std::string_view, 12> kQuestions = {"members",    "alarms",     "member-status", "status",
                                                             "user-list",  "role-list",  "hash",          "compact 9",
                                                             "lease-list", "lease-list", "compact 20",    "move"};
    const std::uint64_t kind = below("plan-auth-request", 50);
    if (kind < 11) return add(at, put(one_key()));
    if (kind < 17) return add(at, get());
    if (kind < 20) return add(at, erase());
    if (kind < 28) return add(at, txn(0));
    if (kind < 31) return add(at, phrase({"lease-grant", lease(), std::to_string(5 + below("plan-auth-ttl", 30))}));
    if (kind < 32) return add(at, "lease-revoke " + lease());
    if (kind < 34) return add(at, "lease-keep " + lease());
    if (kind < 40) return add(at, "lease-look " + lease() + " keys");
    if (kind < 42) return add(at, "watch " + one_key() + " *");
    if (kind < 44) return add(at, "watch " + range());
    if (kind < 45) return add(at, below("plan-auth-get-kind", 2) == 0 ? "user-get " + user() : "role-get " + role());
    if (kind < 46) return add(at, below("plan-auth-login", 2) == 0 ? "login " + password() : "forget");
    add(at, std::string(kQuestions[below("plan-auth-question", kQuestions.size())]));
  }

  Decisions& decisions_;
  const base::Duration last_;
  Plan& plan_;
  std::uint64_t client_ = 0;
  std::uint64_t draws_ = 0;
  std::string who_;
  std::uint64_t home_ = 0;
  std::vector<std::pair<std::string, base::Duration>> passwords_;  // the user and time of each password change
  std::set<std::string> taken_;                                    // keys that a transaction writes
  std::vector<std::pair<base::Duration, std::string>> lines_;
};

}  // namespace

void draw_users(Decisions& decisions, base::Duration last, Plan& plan) {
  if (!plan.is_focused && !decisions.happens("plan-has-users", {}, kUsersPerMillion)) return;
  draw_token_ttl(decisions, plan);
  UserDrawer(decisions, last, plan).draw();
}

}  // namespace sim::etcd

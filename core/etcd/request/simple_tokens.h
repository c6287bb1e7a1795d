// core/etcd/request/simple_tokens.h: the table of simple tokens and their users (behaviour reference §6.4).
//
// A token expires when it has not been used on this member for the TTL. Revoking a user's tokens takes effect immediately, however many
// there are, and their memory is freed incrementally.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "core/etcd/limits.h"
#include "io/world.h"

namespace etcd::inline lockstep_internal {

class SimpleTokens final {
 public:
  // `per_scan` is the number of tokens checked for expiry in one turn.
  SimpleTokens(const io::World& world, base::Duration ttl, std::uint64_t per_scan = Limits().tokens_per_scan)
      : world_(world), ttl_(ttl), per_scan_(per_scan) {}

  // Requires: no other token has the same text after its dot.
  void add(const std::string& user, const std::string& token);
  void forget_user(const std::string& user) { ++sign_outs_[user]; }
  void forget_all() { ++generation_; }

  // Returns the token's user and extends its lifetime, or returns nullopt if the token is not valid.
  std::optional<std::string> find(std::string_view token);
  std::size_t count() const { return tokens_.size(); }

 private:
  struct Token {
    std::string text;
    std::string user;
    base::Instant expires;
    std::uint64_t generation = 0;  // both as they were when the user logged in
    std::uint64_t sign_outs = 0;
  };
  bool is_void(const Token& token) const;
  void on_timer();

  const io::World& world_;
  const base::Duration ttl_;
  const std::uint64_t per_scan_;
  std::map<std::string, Token, std::less<>> tokens_;       // by the part after the dot
  std::set<std::pair<base::Instant, std::string>> looks_;  // when to check each token next; never after its expiry
  std::map<std::string, std::uint64_t> sign_outs_;         // how often each user's tokens were revoked
  std::uint64_t generation_ = 0;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd

// core/etcd/request/simple_tokens.h: the tokens that members remember, with whose they are (behaviour reference §6.4).
//
// A token lives for a time since it was last used here: each member counts for itself. Whoever loses his tokens loses them at once, however many
// they are; their memory is freed bit by bit.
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

namespace etcd {

class SimpleTokens final : private io::Timer {
 public:
  // `per_scan`: as many are looked at in one turn.
  SimpleTokens(const io::World& world, base::Duration ttl, std::uint64_t per_scan = Limits().tokens_per_scan)
      : world_(world), ttl_(ttl), per_scan_(per_scan) {}
  ~SimpleTokens() { world_.clock.disarm(*this); }

  // Requires: no other token has the same text behind its dot.
  void add(const std::string& user, const std::string& token);
  void forget_user(const std::string& user) { ++sign_outs_[user]; }
  void forget_all() { ++generation_; }

  // Whose it is, which counts as a use. nullopt: nobody's.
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
  void on_timer() override;

  const io::World& world_;
  const base::Duration ttl_;
  const std::uint64_t per_scan_;
  std::map<std::string, Token, std::less<>> tokens_;       // by the part behind the dot
  std::set<std::pair<base::Instant, std::string>> looks_;  // when each is to be looked at next: not after its end
  std::map<std::string, std::uint64_t> sign_outs_;         // of users who have lost their tokens, how often
  std::uint64_t generation_ = 0;
};

}  // namespace etcd

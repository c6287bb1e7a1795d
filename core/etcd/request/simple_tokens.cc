#include "core/etcd/request/simple_tokens.h"

#include <chrono>

#include "core/base/mark.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr base::Duration kExpiryScanInterval = std::chrono::seconds(1);

// The log index after the dot, which is not secret.
std::string_view public_part(std::string_view token) { return token.substr(token.find('.') + 1); }
}  // namespace

void SimpleTokens::add(const std::string& user, const std::string& token) {
  const base::Instant expires = world_.clock.now() + ttl_;
  const auto sign_outs = sign_outs_.find(user);
  const std::string name(public_part(token));
  tokens_.insert_or_assign(name, Token{token, user, expires, generation_, sign_outs == sign_outs_.end() ? 0 : sign_outs->second});
  looks_.emplace(expires, name);
  if (!timer_.is_armed()) world_.clock.arm(timer_, world_.clock.now() + kExpiryScanInterval);
}

bool SimpleTokens::is_void(const Token& token) const {
  const auto sign_outs = sign_outs_.find(token.user);
  return token.expires <= world_.clock.now() || token.generation != generation_ ||
         token.sign_outs != (sign_outs == sign_outs_.end() ? 0 : sign_outs->second);
}

std::optional<std::string> SimpleTokens::find(std::string_view token) {
  const auto named = tokens_.find(public_part(token));
  const bool is_right = named != tokens_.end() && named->second.text == token;
  const auto found = tokens_.find(world_.random.replay_hook().text(is_right ? named->first : std::string()));
  if (found == tokens_.end() || is_void(found->second)) return std::nullopt;
  found->second.expires = world_.clock.now() + ttl_;
  return found->second.user;
}

void SimpleTokens::on_timer() {
  const base::Instant now = world_.clock.now();
  for (std::uint64_t count = 0; !looks_.empty() && looks_.begin()->first <= now; ++count) {
    if (count == per_scan_) {
      world_.observer.reached(base::Mark::tokens_looked_at_later);
      break;
    }
    std::string name = std::move(looks_.extract(looks_.begin()).value().second);
    const auto token = tokens_.find(name);
    if (token == tokens_.end()) continue;
    if (is_void(token->second)) tokens_.erase(token);
    else looks_.emplace(token->second.expires, std::move(name));
  }
  if (tokens_.empty()) sign_outs_.clear();
  else world_.clock.arm(timer_, now + kExpiryScanInterval);
}

}  // namespace etcd

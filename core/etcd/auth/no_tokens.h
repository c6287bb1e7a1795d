// core/etcd/auth/no_tokens.h: the provider for `--auth-token ""`. It issues no tokens, so clients authenticate by certificate only.
#pragma once

#include "core/etcd/errors.h"
#include "core/etcd/token_provider.h"

namespace etcd::inline lockstep_internal {

class NoTokens final : public TokenProvider {
 public:
  std::optional<ErrorId> issue(const node::Credential& /*credential*/, base::WallTime /*now*/, std::string& /*token*/) const override {
    return ErrorId::auth_failed;
  }
  std::optional<TokenClaims> read(std::string_view /*token*/, base::WallTime /*now*/) const override { return std::nullopt; }
};

}  // namespace etcd

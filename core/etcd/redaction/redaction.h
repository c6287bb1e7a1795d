// core/etcd/redaction/redaction.h: redacts passwords, password hashes, tokens and optionally values in everything that an etcd member
// reads.
//
// A replay of the redacted bytes takes the same path: lengths are unchanged, and the replay hook has recorded each decision that depended
// on the real bytes (io/replay_hook.h). Add a new field with a secret or a value to message.cc, and a new method to headers.cc.
#pragma once

#include <memory>
#include <string_view>

#include "core/etcd/redaction/placeholder.h"
#include "io/redaction.h"

namespace etcd::redaction {

class Redaction final : public io::Redaction {
 public:
  explicit Redaction(Scope scope) : placeholder_(scope) {}

  std::unique_ptr<io::Redactor> open(Origin origin) override;
  bool has_redacted() const override { return placeholder_.has_redacted(); }
  std::string_view obstacle() const override { return placeholder_.obstacle(); }
  std::uint64_t take_unpaid_kilobytes() override { return placeholder_.take_unpaid_kilobytes(); }
  Placeholder& placeholder() { return placeholder_; }

 private:
  Placeholder placeholder_;
};

}  // namespace etcd::redaction

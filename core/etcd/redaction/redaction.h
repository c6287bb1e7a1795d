// core/etcd/redaction/redaction.h: finds passwords, their hashes and tokens in whatever an etcd member reads, and on request values too.
//
// A member that replays the blanked bytes takes the same way: lengths stay, and the witness has what it decided by the real ones
// (io/replay_hook.h). A new field that holds a secret or a value needs its line in message.cc, and a new method its line in headers.cc.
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

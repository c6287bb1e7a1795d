// core/etcd/blanking/blanking.h: finds passwords, their hashes and tokens in whatever an etcd member reads, and on request values too.
//
// A member that replays the blanked bytes takes the same way: lengths stay, and the witness has what it decided by the real ones
// (io/witness.h). A new field that holds a secret or a value needs its line in message.cc, and a new method its line in headers.cc.
#pragma once

#include <memory>
#include <string_view>

#include "core/etcd/blanking/filler.h"
#include "io/blanking.h"

namespace etcd::blanking {

class Blanking final : public io::Blanking {
 public:
  explicit Blanking(Scope scope) : filler_(scope) {}

  std::unique_ptr<io::Blanker> open(Origin origin) override;
  bool has_blanked() const override { return filler_.has_blanked(); }
  std::string_view obstacle() const override { return filler_.obstacle(); }
  std::uint64_t take_unpaid_kilobytes() override { return filler_.take_unpaid_kilobytes(); }
  Filler& filler() { return filler_; }

 private:
  Filler filler_;
};

}  // namespace etcd::blanking

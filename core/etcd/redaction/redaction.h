// core/etcd/redaction/redaction.h: redacts passwords, password hashes, tokens and optionally values in everything that an etcd member
// reads.
//
// Add a new field with a secret or a value to message.cc, and a new method to redaction.cc.
#pragma once

#include <memory>
#include <string_view>

#include "core/etcd/redaction/message.h"
#include "core/node/redaction/redaction.h"

namespace etcd::redaction::inline lockstep_internal {

class Redaction final : public node::redaction::Redaction {
 public:
  using node::redaction::Redaction::Redaction;

  node::redaction::Body body_of(std::string_view path) const override;
  std::unique_ptr<io::Redactor> open_body(node::redaction::Body body) override;
};

}  // namespace etcd::redaction

// core/service/answer.h: what a command or a handler has come to, on its way to the call that waits for it.
//
// It keeps its encoded form, so that a response is never copied. That form passes through the replica, and sessions and idempotency keys
// store it: the node's answer (core/node/answer.h), with three further first bytes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/rpc/status.h"
#include "lockstep/result.h"

namespace service::inline lockstep_internal {

class Answer {
 public:
  enum class Kind : std::uint8_t {
    response,
    error,
    wait,  // the handler waits for a change, or an outbox's result waits for an index
    skip,  // a cursor has moved without a message
    end,   // of a cursor
  };

  // An empty response.
  Answer() { begin_response(); }
  static Answer error(const rpc::Status& status);
  static Answer of(const lockstep::Error& failure) { return error({static_cast<rpc::StatusCode>(failure.code), failure.message}); }
  // `reads` is an encoded ReadSet.
  static Answer wait(std::string_view reads = {});
  static Answer skip();
  static Answer end();
  // Requires: `bytes` come from encoded(), or from the node.
  static Answer decode(std::string bytes);

  // Makes it an empty response. Append the serialized message to the result.
  std::string& begin_response() { return bytes_.assign(1, static_cast<char>(rpc::StatusCode::ok)); }

  static Kind kind_of(std::string_view encoded);
  Kind kind() const { return kind_of(bytes_); }
  bool is(Kind wanted) const { return kind() == wanted; }
  bool is_error(const rpc::Status& status) const;
  // The serialized response, the error's text, or the ReadSet.
  std::string_view payload() const { return std::string_view(bytes_).substr(1); }
  // Requires: it is not a response.
  rpc::Status status() const;

  // Whether it is the error for a handler's exception, and quotes that exception.
  bool quotes_exception() const;
  // The same answer without that quotation, which may differ between builds, and may show rows.
  std::string_view encoded_without_quotation() const;
  std::string_view encoded() const { return bytes_; }
  // Afterwards only an assignment or begin_response() may follow.
  std::string take_encoded() { return std::move(bytes_); }

 private:
  explicit Answer(std::string bytes) : bytes_(std::move(bytes)) {}

  std::string bytes_;
};

}  // namespace service

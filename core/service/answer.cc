#include "core/service/answer.h"

#include "core/base/assert.h"
#include "core/node/answer.h"
#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

namespace {

// No gRPC status has these codes.
constexpr char kWaitAnswer = '\xff';
constexpr char kSkipAnswer = '\xfe';
constexpr char kEndAnswer = '\xfd';

}  // namespace

Answer Answer::error(const rpc::Status& status) { return Answer(static_cast<char>(status.code) + status.message); }
Answer Answer::wait(std::string_view reads) { return Answer(std::string(1, kWaitAnswer).append(reads)); }
Answer Answer::skip() { return Answer(std::string(1, kSkipAnswer)); }
Answer Answer::end() { return Answer(std::string(1, kEndAnswer)); }

Answer Answer::decode(std::string bytes) {
  ASSERT(!bytes.empty());
  return Answer(std::move(bytes));
}

Answer::Kind Answer::kind_of(std::string_view encoded) {
  switch (encoded.front()) {
    case kWaitAnswer: return Kind::wait;
    case kSkipAnswer: return Kind::skip;
    case kEndAnswer: return Kind::end;
    default: return node::is_ok(encoded) ? Kind::response : Kind::error;
  }
}

bool Answer::is_error(const rpc::Status& status) const { return node::code_of(bytes_) == status.code && payload() == status.message; }

rpc::Status Answer::status() const {
  ASSERT(!is(Kind::response));
  return {node::code_of(bytes_), std::string(payload())};
}

bool Answer::quotes_exception() const {
  using lockstep::detail::kExceptionText;
  return node::code_of(bytes_) == rpc::StatusCode::internal && payload().starts_with(kExceptionText) && payload() != kExceptionText;
}

std::string_view Answer::encoded_without_quotation() const {
  return quotes_exception() ? encoded().substr(0, 1 + lockstep::detail::kExceptionText.size()) : encoded();
}

}  // namespace service

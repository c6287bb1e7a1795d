#include "sim/node/client/outcome.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include "core/base/assert.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kLearnerText = "etcdserver: rpc not supported for learner";
constexpr std::string_view kNoLeaseText = "etcdserver: requested lease not found";

// Decided before the log, whatever code they are sent with (§1.1, §1.2, §1.3).
constexpr std::string_view kRefusalTexts[] = {
    "etcdserver: too many requests",              // the backlog gate
    "raft proposal dropped",                      // a leader that hands over, or is no member any more
    "etcdserver: not capable",                    // the cluster has not agreed on its version yet
    kLearnerText,
};

// A member that lags does not know yet that authentication is enabled, and proposes without a name. And what is applied behind a change of users
// and roles is of before it.
constexpr std::string_view kForbiddenTexts[] = {"etcdserver: revision of auth store is old", "etcdserver: user name is empty"};

// An answer, though etcd sends it with the code for what it does not know.
constexpr std::string_view kNoPasswordText = "auth: authentication failed, password was given for no password user";

template <typename Texts>
bool is_one_of(const Texts& texts, const std::string& text) {
  return std::find(std::begin(texts), std::end(texts), text) != std::end(texts);
}

}  // namespace

ErrorMeaning meaning_of(const rpc::Status& status) {
  if (is_one_of(kRefusalTexts, status.message)) return ErrorMeaning::refused;
  if (is_one_of(kForbiddenTexts, status.message)) return ErrorMeaning::forbidden;
  if (status.code == rpc::StatusCode::not_found && status.message == kNoLeaseText) return ErrorMeaning::no_lease;
  switch (status.code) {
    case rpc::StatusCode::ok: ASSERT(false && "not an error"); break;
    case rpc::StatusCode::unavailable:
    case rpc::StatusCode::deadline_exceeded:
    case rpc::StatusCode::cancelled:
    case rpc::StatusCode::unknown: return ErrorMeaning::unknown;
    case rpc::StatusCode::resource_exhausted: return ErrorMeaning::refused;
    case rpc::StatusCode::out_of_range: return ErrorMeaning::out_of_range;
    case rpc::StatusCode::invalid_argument:
    case rpc::StatusCode::not_found:
    case rpc::StatusCode::already_exists:
    case rpc::StatusCode::permission_denied:
    case rpc::StatusCode::failed_precondition:
    case rpc::StatusCode::aborted:
    case rpc::StatusCode::unimplemented:
    case rpc::StatusCode::internal:
    case rpc::StatusCode::data_loss:
    case rpc::StatusCode::unauthenticated: return ErrorMeaning::not_allowed;
  }
  return ErrorMeaning::unknown;
}

ErrorMeaning strict_meaning_of(const rpc::Status& status) {
  constexpr std::string_view kOpenTexts[] = {"not a primary lessor",
                                             "etcdserver: request was applied, but its response is too large to send; read fewer keys per request"};
  const ErrorMeaning meaning = meaning_of(status);
  const bool is_unexplained = status.code == rpc::StatusCode::unknown && meaning == ErrorMeaning::unknown && !is_one_of(kOpenTexts, status.message);
  return is_unexplained ? ErrorMeaning::not_allowed : meaning;
}

bool is_no_answer(const rpc::Status& status) {
  if (status.message == kNoPasswordText) return false;
  const rpc::StatusCode code = status.code;
  return status.message == kLearnerText || is_one_of(kForbiddenTexts, status.message) || code == rpc::StatusCode::unavailable || code == rpc::StatusCode::deadline_exceeded ||
         code == rpc::StatusCode::cancelled || code == rpc::StatusCode::unknown || code == rpc::StatusCode::resource_exhausted;
}

}  // namespace sim

#include "apps/lockstep/client/login.h"

#include <utility>

#include "core/api/auth.pb.h"
#include "core/base/assert.h"

namespace lockstep {

namespace {

constexpr std::string_view kAuthIsOff = "etcdserver: authentication is not enabled";
constexpr std::string_view kInvalidToken = "etcdserver: invalid auth token";
constexpr std::string_view kOldRevision = "etcdserver: revision of auth store is old";

}  // namespace

std::optional<User> parse_user(std::string_view user, std::string_view password) {
  if (user.empty()) return password.empty() ? std::optional(User()) : std::nullopt;
  if (!password.empty()) return User{std::string(user), std::string(password)};
  const std::size_t colon = user.find(':');
  if (colon == std::string_view::npos || colon == 0) return std::nullopt;
  return User{std::string(user.substr(0, colon)), std::string(user.substr(colon + 1))};
}

void Login::take_token(std::string token) {
  options_.metadata.clear();
  if (!token.empty()) options_.metadata.emplace_back("token", std::move(token));
  is_known_ = true;
}

bool Login::is_stale(const rpc::Status& status) const {
  return has_user() && (status.message == kInvalidToken || status.message == kOldRevision);
}

void LoginCall::start(rpc::Channel& channel, base::Instant deadline, io::Completion& done) {
  ASSERT(!is_open());
  done_ = &done;
  etcdserverpb::AuthenticateRequest request;
  request.set_name(login_.user().name);
  request.set_password(login_.user().password);
  channel.unary("/etcdserverpb.Auth/Authenticate", request.SerializeAsString(), {deadline, {}}, *this);
}

void LoginCall::on_message(std::string_view message) {
  etcdserverpb::AuthenticateResponse response;
  if (response.ParseFromArray(message.data(), static_cast<int>(message.size()))) login_.take_token(response.token());
}

void LoginCall::on_status(const rpc::Status& status) {
  if (status.message == kAuthIsOff) login_.take_token("");
  if (status.code == rpc::StatusCode::ok || status.message == kAuthIsOff) return done_->complete({});
  const base::Code code = status.code == rpc::StatusCode::invalid_argument ? base::Code::invalid : base::Code::unavailable;
  done_->complete(base::fail(code, "cannot log in as " + login_.user().name + ": " + to_text(status)));
}

}  // namespace lockstep

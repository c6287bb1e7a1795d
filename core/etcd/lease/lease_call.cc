#include "core/etcd/lease/lease_call.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/proto_wire.h"
#include "core/base/varint.h"
#include "core/etcd/peer_paths.h"
#include "core/node/state/response_header.h"
#include "core/peer/sealed.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

void LeaseCall::start(rpc::UnaryCall& call, Kind kind, By by, const etcdserverpb::LeaseTimeToLiveRequest& request) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  kind_ = kind;
  by_ = by;
  shows_keys_ = by == By::client && request.keys();
  users_revision_ = context_.machine.users().revision();
  if (const Refusal refused = may_see_keys(request.id())) return on_lease_refused(*refused);
  call.on_cancel(*this);
  ask(kind, by, request);
}

// A forwarding member checks its own client. For a local client, check the keys that this member knows, and authenticate again, because
// authentication may have been enabled since the request arrived.
Refusal LeaseCall::may_see_keys(std::int64_t lease) {
  if (!shows_keys_) return {};
  const std::expected<Access, ErrorId> access = context_.callers.access_of(*call_);
  if (!access) return access.error();
  if (access->is_free()) return {};
  if (users_revision_ != context_.machine.users().revision()) return ErrorId::auth_old_revision;
  return access->reads_keys_of(LeaseId{lease});
}

// The leader's response may have keys that this member has not applied yet. There may be a million of them.
void LeaseCall::check_key_permissions() {
  Refusal refused = may_see_keys(answer_.id());
  const std::expected<Access, ErrorId> access = context_.callers.access_of(*call_);
  const bool sees_all = !shows_keys_ || (access && !access->as_admin());
  io::Slice slice(context_.loop.budget(), context_.config.tuning.walk_step_items);
  for (; !refused && !sees_all && part_ < keys_.size(); ++part_, at_ = 0) {
    std::string_view rest = std::string_view(keys_[part_]).substr(at_);
    while (!refused && !rest.empty()) {
      if (!slice.take(io::Work::key_seen)) return slices_.add(look_);
      const std::optional<std::uint64_t> tag = base::take_varint(rest);
      const std::optional<std::string_view> key = tag ? base::wire::take_bytes(rest) : std::nullopt;
      refused = key ? access->reads(*key, {}) : ErrorId::permission_denied;
      at_ = keys_[part_].size() - rest.size();
    }
  }
  refused ? on_lease_refused(*refused) : respond();
}

void LeaseCall::on_lease_answer(const etcdserverpb::LeaseTimeToLiveResponse& answer, std::vector<std::string> keys) {
  if (by_ == By::member) {
    const std::string_view path = kind_ == Kind::renew ? kPeerRenewPath : kPeerTimeToLivePath;
    std::string whole = answer.SerializeAsString();
    for (const std::string& part : keys) whole.append(part);
    return finish().respond(peer::seal(whole, path));
  }
  answer_ = answer;
  keys_ = std::move(keys);
  part_ = at_ = 0;
  shows_keys_ && !keys_.empty() ? slices_.begin(look_) : check_key_permissions();
}

void LeaseCall::respond() {
  std::vector<std::string> keys = std::exchange(keys_, {});
  etcdserverpb::LeaseTimeToLiveResponse& response = answer_;
  node::fill_header(context_.machine, *response.mutable_header());
  response.mutable_header()->set_revision(mvcc::to_signed(context_.machine.store().current()));
  const std::string begin = response.SerializeAsString();
  if (keys.empty()) return finish().respond(begin);
  const bool is_short = keys.size() == 1 && keys.front().size() < context_.config.tuning.limits.lease_keys_joined_bytes;
  if (is_short) return finish().respond(begin + keys.front());
  keys.insert(keys.begin(), begin);
  finish().respond(std::move(keys));
}

void LeaseCall::on_lease_refused(ErrorId why) { finish().fail(to_status(why)); }

void LeaseCall::on_cancelled() {
  stop();
  finish();
}

rpc::UnaryCall& LeaseCall::finish() {
  look_.unlink();
  keys_.clear();
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace etcd

#include "apps/lockstep/cluster/changes.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "core/api/maintenance.pb.h"

namespace lockstep {

namespace {

// Replaces `list` with the members after the change, if it succeeds.
template <typename Response, typename Request>
rpc::Status send_change(AdminClient& client, std::string_view method, const Request& request, MemberList& list) {
  Response response;
  rpc::Status status = client.call("/etcdserverpb.Cluster/" + std::string(method), request, response);
  if (status.code == rpc::StatusCode::ok) list = member_list_in(response);
  return status;
}

// Resolves `word` only once, so that a retry cannot hit another member that has taken the name meanwhile.
base::Result<MemberChange> change_named(AdminClient& client, std::string_view word, const std::function<rpc::Status(MemberChange&)>& send) {
  std::optional<MemberChange> change;
  const base::Status done = client.change([&](const MemberList& current) {
    if (!change) {
      base::Result<ListedMember> member = member_named(current, word);
      if (!member) return AdminClient::refusal(member.error().detail);
      change = MemberChange{std::move(*member), {}};
    }
    change->list = current;
    return send(*change);
  });
  if (!done) return base::fail(done.error());
  return std::move(*change);
}

rpc::Status removed_meanwhile(const ListedMember& member) {
  return AdminClient::refusal("member " + name_and_id(member) + " has been removed meanwhile");
}

}  // namespace

base::Result<MemberChange> add_member(AdminClient& client, NewMember& member) {
  MemberChange change;
  const base::Status done = client.change([&](const MemberList& current) {
    const ListedMember* const earlier = added_earlier(current, member);
    if (const base::Status is_new = check_is_new(current, member); !is_new && earlier == nullptr) {
      return AdminClient::refusal(is_new.error().detail);
    }
    base::Result<std::vector<base::Url>> client_urls = client_urls_for(current, member);
    if (!client_urls) return AdminClient::refusal(client_urls.error().detail);
    member.client_urls = std::move(*client_urls);
    if (earlier != nullptr) {
      change = {*earlier, current};
      return rpc::Status();
    }
    etcdserverpb::MemberAddRequest request;
    for (const base::Url& url : member.peer_urls) request.add_peerurls(url.text);
    request.set_islearner(member.is_learner);
    etcdserverpb::MemberAddResponse response;
    rpc::Status status = client.call("/etcdserverpb.Cluster/MemberAdd", request, response);
    if (status.code != rpc::StatusCode::ok) return status;
    change.list = member_list_in(response);
    const ListedMember* const added = change.list.find(response.member().id());
    if (added == nullptr) return rpc::Status{rpc::StatusCode::internal, "the response does not list the new member"};
    change.member = *added;
    return status;
  });
  if (!done) return base::fail(done.error());
  return change;
}

base::Result<MemberChange> promote_member(AdminClient& client, std::string_view word) {
  return change_named(client, word, [&client](MemberChange& change) {
    const ListedMember* const listed = change.list.find(change.member.id);
    if (listed == nullptr) return removed_meanwhile(change.member);
    change.member = *listed;
    if (!std::exchange(change.member.is_learner, false)) return rpc::Status();
    etcdserverpb::MemberPromoteRequest request;
    request.set_id(change.member.id);
    return send_change<etcdserverpb::MemberPromoteResponse>(client, "MemberPromote", request, change.list);
  });
}

base::Result<MemberChange> remove_member(AdminClient& client, std::string_view word) {
  return change_named(client, word, [&client](MemberChange& change) {
    if (change.list.find(change.member.id) == nullptr) return rpc::Status();
    etcdserverpb::MemberRemoveRequest request;
    request.set_id(change.member.id);
    return send_change<etcdserverpb::MemberRemoveResponse>(client, "MemberRemove", request, change.list);
  });
}

base::Result<MemberChange> update_member(AdminClient& client, std::string_view word, const std::vector<std::string>& peer_urls) {
  return change_named(client, word, [&](MemberChange& change) {
    if (change.list.find(change.member.id) == nullptr) return removed_meanwhile(change.member);
    for (const ListedMember& other : change.list.members) {
      const auto shared = std::find_first_of(peer_urls.begin(), peer_urls.end(), other.peer_urls.begin(), other.peer_urls.end());
      if (other.id == change.member.id || shared == peer_urls.end()) continue;
      return AdminClient::refusal("member " + name_and_id(other) + " already has the peer URL " + *shared + "; choose another");
    }
    change.member.peer_urls = peer_urls;
    etcdserverpb::MemberUpdateRequest request;
    request.set_id(change.member.id);
    for (const std::string& url : peer_urls) request.add_peerurls(url);
    return send_change<etcdserverpb::MemberUpdateResponse>(client, "MemberUpdate", request, change.list);
  });
}

base::Result<DisarmedAlarms> disarm_alarms(AdminClient& client) {
  constexpr std::string_view kAlarmPath = "/etcdserverpb.Maintenance/Alarm";
  DisarmedAlarms disarmed;
  const base::Status done = client.change([&](const MemberList& current) {
    disarmed.list = current;
    etcdserverpb::AlarmResponse active;
    rpc::Status status = client.call(kAlarmPath, etcdserverpb::AlarmRequest(), active);
    for (const etcdserverpb::AlarmMember& alarm : active.alarms()) {
      if (status.code != rpc::StatusCode::ok) break;
      disarmed.alarms.insert({alarm.memberid(), etcdserverpb::AlarmType_Name(alarm.alarm())});
      etcdserverpb::AlarmRequest request;
      request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
      request.set_memberid(alarm.memberid());
      request.set_alarm(alarm.alarm());
      etcdserverpb::AlarmResponse response;
      status = client.call(kAlarmPath, request, response);
    }
    return status;
  });
  if (!done) return base::fail(done.error());
  return disarmed;
}

}  // namespace lockstep

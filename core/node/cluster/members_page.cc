#include "core/node/cluster/members_page.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/ids.h"
#include "core/node/cluster/member_list.h"
#include "core/node/request/http_host.h"

namespace node::inline lockstep_internal {

namespace {

using Json = nlohmann::ordered_json;

// Names and URLs are what somebody once typed: what is no UTF-8 is replaced, as Go does.
std::string text_of(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

void respond_json(rpc::HttpCall& call, std::string body, std::vector<rpc::HttpHeader> headers = {}) {
  rpc::HttpResponse response;
  response.content_type = "application/json";
  response.headers = std::move(headers);
  response.body = std::move(body);
  call.respond(std::move(response));
}

}  // namespace

std::string members_page(const google::protobuf::RepeatedPtrField<etcdserverpb::Member>& members) {
  Json page = Json::array();
  for (const etcdserverpb::Member& member : members) {
    Json one;
    one["id"] = member.id();  // a number, which not every reader of JSON takes whole
    one["peerURLs"] = Json::array();
    for (const std::string& url : member.peerurls()) one["peerURLs"].push_back(url);
    if (member.islearner()) one["isLearner"] = true;
    if (!member.name().empty()) one["name"] = member.name();
    for (const std::string& url : member.clienturls()) one["clientURLs"].push_back(url);
    page.push_back(std::move(one));
  }
  return text_of(page) + "\n";
}

void MembersPage::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  if (context_ == nullptr) return call.respond(rpc::http_error(503, "this member is still opening its data directory"));
  const std::string_view host = host_without_port(call.request().header("host").value_or(""));
  if (context_->tuning.refuses_foreign_pages && !call.is_secure() && !serves_host(*context_, host)) {
    return call.respond(rpc::http_error(421, "this member does not serve that host: add it to the server's --host-whitelist"));
  }
  const std::string cluster = base::to_text(context_->machine.cluster());
  respond_json(call, members_page(members_of(context_->machine, context_->replica.settled_configuration())), {{"X-Etcd-Cluster-Id", cluster}});
}

}  // namespace node

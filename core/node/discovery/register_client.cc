#include "core/node/discovery/register_client.h"

#include <algorithm>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/assert.h"
#include "core/node/errors.h"
#include "core/node/ids.h"
#include "core/node/parse.h"
#include "io/address.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::size_t kAnswerBytesMax = 4U << 20U;
constexpr std::int64_t kStrayRecordsMax = 100;  // below the members' key, and no members
constexpr std::size_t kRestDoublingsMax = 8;

bool matches_error(const rpc::Status& status, ErrorId error) { return status.message == wire_error(error).text; }

std::string end_of_prefix(std::string prefix) {
  ASSERT(!prefix.empty() && prefix.back() != '\xff');
  ++prefix.back();
  return prefix;
}

std::string urls_of_endpoints(const std::vector<io::Address>& endpoints) {
  std::string text;
  for (const io::Address& one : endpoints) text += (text.empty() ? "" : ",") + io::to_url(one);
  return text;
}

std::string cluster_text_of(const std::vector<InitialMember>& members) {
  std::string text;
  for (const InitialMember& one : members) text += (text.empty() ? "" : ",") + registered_text(one.name, one.peer_urls);
  return text;
}

}  // namespace

RegisterClient::RegisterClient(const io::World& world, RegisterConfig config)
    : world_(world), config_(std::move(config)), endpoints_text_(urls_of_endpoints(config_.endpoints)) {
  ASSERT(!config_.endpoints.empty());
}

RegisterClient::~RegisterClient() { stop(); }

void RegisterClient::find(const Config& self, FoundClusterListener& listener) {
  ASSERT(stage_ == Stage::idle);
  listener_ = &listener;
  if (self.is_joining) {
    return end(base::fail(base::Code::invalid,
                          "discovery URL should not be set when joining existing initial cluster: give --initial-cluster instead"));
  }
  own_key_ = register_member_key(config_.token, member_id(self.initial_advertise_peer_urls, config_.token));
  own_text_ = registered_text(self.name, self.initial_advertise_peer_urls);
  world_.observer.log(io::Level::info, "Bootstrapping cluster using v3 discovery.",
                      {{"discovery-token", std::string_view(config_.token)}, {"discovery-endpoints", std::string_view(endpoints_text_)}});
  connect();
}

void RegisterClient::stop() {
  stage_ = Stage::over;
  timer_.disarm();
  hook_.cancel();
  disconnect();
}

void RegisterClient::pass_over() {
  world_.observer.log(io::Level::warn, "discovery token is ignored since cluster already initialized; valid logs are found",
                      {{"discovery-token", std::string_view(config_.token)}});
}

void RegisterClient::disconnect() { channel_.reset(); }

// --- one connection after the other ---------------------------------------------------------------------

void RegisterClient::connect() {
  rpc::ChannelOptions options;
  options.connect_timeout = config_.dial_timeout;
  options.receive_bytes_max = kAnswerBytesMax;
  channel_ = std::make_unique<rpc::Channel>(world_, config_.endpoints[next_endpoint_], options, nullptr);
  auth_token_.clear();
  if (!config_.user.empty() && !config_.password.empty()) return log_in();
  read_size();
}

void RegisterClient::fail_over(const std::string& why) {
  const std::string endpoint = io::to_url(config_.endpoints[next_endpoint_]);
  disconnect();
  next_endpoint_ = (next_endpoint_ + 1) % config_.endpoints.size();
  ++failures_;
  const std::size_t rounds = failures_ / config_.endpoints.size();
  const bool is_round_over = failures_ % config_.endpoints.size() == 0;
  const base::Duration longer = std::chrono::seconds(1U << std::min(rounds, kRestDoublingsMax));
  const base::Duration rest = is_round_over ? std::min(longer, config_.longest_rest) : base::Duration(0);
  stage_ = Stage::resting;
  world_.clock.arm(timer_, world_.clock.now() + rest);
  world_.observer.log(io::Level::warn, "retry connecting to discovery service",
                      {{"endpoint", std::string_view(endpoint)},
                       {"reason", std::string_view(why)},
                       {"backoff-seconds", std::chrono::duration_cast<std::chrono::seconds>(rest).count()}});
}

void RegisterClient::on_timer() {
  if (stage_ == Stage::resting) return connect();
  ASSERT(stage_ == Stage::waiting);
  // It was silent. The question is one that only a member with a leader can answer.
  etcdserverpb::RangeRequest request;
  request.set_key(own_key_);
  request.set_count_only(true);
  send_request(Stage::waiting, "/etcdserverpb.KV/Range", request.SerializeAsString(), config_.keepalive_timeout);
}

// --- questions ------------------------------------------------------------------------------------------

void RegisterClient::send_request(Stage stage, std::string_view path, std::string_view request, base::Duration timeout) {
  stage_ = stage;
  question_.answer.clear();
  rpc::CallOptions options;
  options.deadline = world_.clock.now() + timeout;
  if (!auth_token_.empty()) options.metadata.emplace_back("token", auth_token_);
  channel_->unary(path, request, options, question_);
}

void RegisterClient::on_answer(const rpc::Status& status) {
  if (stage_ == Stage::logging_in) return on_logged_in(status);
  if (status.code != rpc::StatusCode::ok) return fail_over(rpc::to_text(status));
  switch (stage_) {
    case Stage::reading_size: return on_size();
    case Stage::reading_members: return on_members();
    case Stage::registering:
      is_registered_ = true;
      world_.observer.log(io::Level::info, "register member itself successfully",
                          {{"memberKey", std::string_view(own_key_)}, {"memberInfo", std::string_view(own_text_)}});
      return read_size();
    case Stage::waiting: return world_.clock.arm(timer_, world_.clock.now() + config_.keepalive_time);
    case Stage::idle:
    case Stage::logging_in:
    case Stage::resting:
    case Stage::over: break;
  }
  ASSERT(false);
}

void RegisterClient::log_in() {
  etcdserverpb::AuthenticateRequest request;
  request.set_name(config_.user);
  request.set_password(config_.password);
  send_request(Stage::logging_in, "/etcdserverpb.Auth/Authenticate", request.SerializeAsString(), config_.request_timeout);
}

void RegisterClient::on_logged_in(const rpc::Status& status) {
  if (matches_error(status, ErrorId::auth_failed)) {
    return end(base::fail(base::Code::invalid, status.message + ": --discovery-user or --discovery-password is wrong"));
  }
  etcdserverpb::AuthenticateResponse response;
  if (status.code == rpc::StatusCode::ok && parse(response, question_.answer)) {
    auth_token_ = response.token();
  } else if (!matches_error(status, ErrorId::auth_not_enabled)) {
    return fail_over(rpc::to_text(status));
  }
  read_size();
}

void RegisterClient::read_size() {
  etcdserverpb::RangeRequest request;
  request.set_key(register_size_key(config_.token));
  send_request(Stage::reading_size, "/etcdserverpb.KV/Range", request.SerializeAsString(), config_.request_timeout);
}

void RegisterClient::on_size() {
  etcdserverpb::RangeResponse response;
  if (!parse(response, question_.answer)) return fail_over("the response is malformed");
  const std::string key = register_size_key(config_.token);
  if (response.kvs_size() == 0) {
    return end(base::fail(base::Code::invalid,
                          "discovery: size key not found: write the number of members to " + key + " in the discovery service first"));
  }
  const std::optional<std::size_t> size = parse_register_size(response.kvs(0).value());
  if (!size) return end(base::fail(base::Code::invalid, "discovery: size key is bad: " + key + " has to be a number above 0"));
  size_ = *size;
  read_members();
}

void RegisterClient::read_members() {
  const std::string key = register_members_key(config_.token);
  etcdserverpb::RangeRequest request;
  request.set_key(key);
  request.set_range_end(end_of_prefix(key));
  // Those that came later do not belong to it.
  request.set_sort_target(etcdserverpb::RangeRequest::CREATE);
  request.set_sort_order(etcdserverpb::RangeRequest::ASCEND);
  request.set_limit(static_cast<std::int64_t>(std::min<std::size_t>(size_, INT32_MAX)) + kStrayRecordsMax);
  send_request(Stage::reading_members, "/etcdserverpb.KV/Range", request.SerializeAsString(), config_.request_timeout);
}

void RegisterClient::on_members() {
  etcdserverpb::RangeResponse response;
  if (!parse(response, question_.answer)) return fail_over("the response is malformed");
  failures_ = 0;
  const std::vector<RegisteredMember> members = registered_members(response);
  for (const RegisteredMember& one : members) {
    if (std::find(known_.begin(), known_.end(), one.key) != known_.end()) continue;
    known_.push_back(one.key);
    world_.observer.log(io::Level::info, "found peer from discovery service",
                        {{"memberKey", std::string_view(one.key)}, {"memberInfo", std::string_view(one.text)}});
  }
  if (is_register_full(members, size_, own_key_)) {
    world_.observer.log(io::Level::warn, "failed to bootstrap; discovery token was already used",
                        {{"discovery-token", std::string_view(config_.token)}, {"discovery-endpoints", std::string_view(endpoints_text_)}});
    world_.observer.log(io::Level::warn, "do not reuse discovery token; generate a new one to bootstrap a cluster");
    return end(base::fail(base::Code::invalid, "discovery: cluster is full: " + std::to_string(size_) + " other members have the token \"" +
                                                   config_.token + "\"; begin a new cluster with a new token"));
  }
  if (!is_registered_) {
    warn_of_namesake(members);
    return register_self();
  }
  if (members.size() < size_) return wait_for_others(response.header().revision());
  base::Result<std::vector<InitialMember>> cluster = cluster_of(members, size_);
  if (!cluster) return end(base::fail(cluster.error()));
  world_.observer.log(io::Level::info, "found all needed peers from discovery service",
                      {{"clusterSize", static_cast<std::int64_t>(size_)}, {"found-peers", static_cast<std::int64_t>(members.size())}});
  end(FoundCluster{std::move(*cluster), config_.token});
}

// It may be this member, that has another name now. Or two members that both advertise what is the default: then one of them is never found.
void RegisterClient::warn_of_namesake(const std::vector<RegisteredMember>& members) {
  const auto own = std::find_if(members.begin(), members.end(), [this](const RegisteredMember& one) { return one.key == own_key_; });
  if (own == members.end() || own->text == own_text_) return;
  world_.observer.log(
      io::Level::warn,
      "a member with these peer URLs has registered by another name; each member needs its own --initial-advertise-peer-urls",
      {{"registered", std::string_view(own->text)}, {"memberInfo", std::string_view(own_text_)}});
}

void RegisterClient::register_self() {
  etcdserverpb::PutRequest request;
  request.set_key(own_key_);
  request.set_value(own_text_);
  send_request(Stage::registering, "/etcdserverpb.KV/Put", request.SerializeAsString(), config_.request_timeout);
}

// --- waiting for others ---------------------------------------------------------------------------------

void RegisterClient::wait_for_others(std::int64_t revision) {
  stage_ = Stage::waiting;
  world_.observer.log(io::Level::info, "waiting for peers from discovery service",
                      {{"clusterSize", static_cast<std::int64_t>(size_)}, {"found-peers", static_cast<std::int64_t>(known_.size())}});
  const std::string key = register_members_key(config_.token);
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(key);
  create.set_range_end(end_of_prefix(key));
  create.set_start_revision(revision + 1);
  rpc::CallOptions options;
  if (!auth_token_.empty()) options.metadata.emplace_back("token", auth_token_);
  channel_->open_stream("/etcdserverpb.Watch/Watch", options, watch_);
  channel_->send(watch_, request.SerializeAsString());
  world_.clock.arm(timer_, world_.clock.now() + config_.keepalive_time);
}

// Reads the registrations again after an event, and also after the watch was cancelled, for example by a compaction.
void RegisterClient::on_news(std::string_view message) {
  etcdserverpb::WatchResponse response;
  if (!parse(response, message)) return fail_over("the response is malformed");
  if (response.events_size() > 0 || response.canceled()) read_again();
}

void RegisterClient::on_watch_over(const rpc::Status& status) { fail_over(rpc::to_text(status)); }

void RegisterClient::read_again() {
  timer_.disarm();
  channel_->cancel(watch_);
  channel_->cancel(question_);
  read_size();
}

// --- the end --------------------------------------------------------------------------------------------

void RegisterClient::end(base::Result<FoundCluster> found) {
  disconnect();
  timer_.disarm();
  stage_ = Stage::over;
  found_ = std::move(found);
  world_.loop.on_next_turn(hook_);
}

void RegisterClient::on_end_of_turn() {
  const bool is_found = found_->has_value();
  const std::string cluster = is_found ? cluster_text_of((*found_)->members) : "";
  if (is_found) {
    world_.observer.log(io::Level::info, "discovery joined cluster successfully", {{"cluster", std::string_view(cluster)}});
  } else {
    world_.observer.log(io::Level::error, "discovery failed to join cluster", {{"error", std::string_view(found_->error().detail)}});
  }
  listener_->on_cluster_found(std::move(*found_));
}

}  // namespace node

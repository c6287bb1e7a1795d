#include "core/node/server/publication.h"

#include <string>
#include <utility>

#include "core/node/command.h"
#include "core/node/request/running_application.h"

namespace node::inline lockstep_internal {

void Publication::begin(bool has_run_before) {
  if (!has_run_before || !context_.application->begin_initial_check(checked_)) agree_on(feature_level(context_));
}

void Publication::on_checked(const base::Status& status) {
  if (callbacks_.on_checked(status)) agree_on(feature_level(context_));
}

void Publication::agree_on(AgreedLevel level) {
  FoundingListener& listener = *this;
  foundings_.push_back(std::make_unique<Founding>(context_, member_, std::move(level), listener));
  foundings_.back()->start();
}

void Publication::on_founded() {
  lineage_.on_level_set();
  const AgreedLevel* const own_level = context_.application->own_level();
  if (own_level != nullptr && foundings_.size() == 1) return agree_on(*own_level);
  lineage_.prepare_publication();
}

void Publication::on_held_below_floor() {
  context_.world.observer.log(
      io::Level::warn,
      "the cluster serves no clients until its feature level has risen: run this build on a majority of the members, stop "
      "those that run an earlier release, and unless finalization is automatic, run `lockstep upgrade finalize`",
      {{"feature-level", std::int64_t{to_number(context_.machine.members().level())}},
       {"needed-level", std::int64_t{to_number(context_.config.lowest_served_level)}}});
  callbacks_.on_held_below_floor();
}

void Publication::publish() {
  const Config& config = context_.config;
  membershippb::Member member;
  member.set_id(context_.replica.identity().member.value());
  for (const std::string& url : config.initial_advertise_peer_urls) member.mutable_raft_attributes()->add_peer_urls(url);
  member.mutable_member_attributes()->set_name(config.name);
  for (const std::string& url : config.advertise_client_urls) member.mutable_member_attributes()->add_client_urls(url);

  publishing_store_ = context_.machine.generation();
  publisher_.emplace(context_, [this](const Reconciler::Result& /*result*/) { on_published(); });
  publisher_->propose_until_applied(encode_command(kPublishCommand, member));
}

void Publication::on_published() {
  const wal::Identity& identity = context_.replica.identity();
  const std::string self = to_text(identity.member);
  const std::string cluster = to_text(identity.cluster);
  context_.world.observer.log(io::Level::info, "published local member to cluster through raft",
                              {{"local-member-id", std::string_view(self)},
                               {"local-member-name", std::string_view(context_.config.name)},
                               {"cluster-id", std::string_view(cluster)}});
  callbacks_.on_published();
}

void Publication::on_leader() {
  if (!foundings_.empty()) foundings_.back()->on_leader();
}

// A snapshot may cover the entry of the publication, which this member then never applies.
void Publication::on_membership_changed() {
  if (publisher_ && publisher_->is_pending() && publishing_store_ != context_.machine.generation()) publish();
}

void Publication::stop() {
  if (!foundings_.empty()) foundings_.back()->stop();
  if (publisher_) publisher_->cancel();
}

}  // namespace node

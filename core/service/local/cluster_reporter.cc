#include "core/service/local/cluster_reporter.h"

#include <string>
#include <utility>

#include "core/node/cluster/member_list.h"
#include "core/node/maintenance/corrupt_alarm.h"

namespace service::inline lockstep_internal {

namespace {

class ClusterReporter final : public node::BackgroundTask {
 public:
  ClusterReporter(node::Context& context, ClusterListener& listener) : context_(context), listener_(listener) {}
  ClusterReporter(const ClusterReporter&) = delete;
  ClusterReporter& operator=(const ClusterReporter&) = delete;

 private:
  void start() override {
    on_leader(context_.leadership.leader());
    on_timer();
  }
  void on_leader(base::MemberId leader) override {
    const base::MemberId known = context_.is_stopping ? base::MemberId::none : leader;
    listener_.on_leader(known, known == context_.replica.identity().member, context_.replica.status().term);
  }
  void on_group() override { report(); }
  void stop() override {
    timer_.disarm();
    listener_.on_leader(base::MemberId::none, false, context_.replica.status().term);
  }

  // No callback announces a member's name or an alarm.
  void on_timer() {
    context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.heartbeat_interval);
    report();
  }

  // Until it serves, the member may be applying old entries.
  void report() {
    if (!context_.is_serving || context_.is_stopping) return;
    etcdserverpb::MemberListResponse list;
    *list.mutable_members() = node::members_of(context_.machine, context_.replica.settled_configuration());
    if (std::string bytes = list.SerializeAsString(); bytes != reported_) {
      reported_ = std::move(bytes);
      listener_.on_members(list.members());
    }
    if (node::has_corrupt_alarm(context_.machine, context_.machine.member())) listener_.on_corrupt();
  }

  node::Context& context_;
  ClusterListener& listener_;
  std::string reported_;  // the last list of members, serialized
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace

std::unique_ptr<node::BackgroundTask> make_cluster_reporter(node::Context& context, ClusterListener& listener) {
  return std::make_unique<ClusterReporter>(context, listener);
}

}  // namespace service

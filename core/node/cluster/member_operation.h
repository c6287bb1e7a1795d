// core/node/cluster/member_operation.h: one request that changes the membership, from a client or passed on by another member.
//
//   idle -> looking (for a leader) -> deciding (it is this member) -> idle
//                 \-> passed on (it is another one) -> idle, or looking again if it did not lead after all
//
// A leader may have been deposed without knowing. Before it refuses a change for what the group is, it makes sure that it leads, and decides again.
// A request whose fate is unknown is never passed on a second time.
#pragma once

#include <string>

#include "core/api/cluster.pb.h"
#include "core/node/cluster/membership.h"
#include "core/node/forwarding/leader_question.h"
#include "core/node/pool.h"
#include "core/node/request/context.h"
#include "core/replica/reads.h"

namespace node::inline lockstep_internal {

enum class AskedBy : std::uint8_t {
  client,
  member,  // is told when this one does not lead, and answered with an etcdserverpb.MemberAddResponse whatever it asked
};

// What the services that change the membership work with.
struct ClusterContext {
  Context& context;
  Membership& membership;
};

class MemberOperation final : private MembershipWait,
                              private LeaderQuestionListener,
                              private replica::ReadWait,
                              private Expiring,
                              private rpc::CallCancelled {
 public:
  MemberOperation(ClusterContext& cluster, Pool<MemberOperation>& pool)
      : world_(cluster.context.world), context_(cluster.context), membership_(cluster.membership), pool_(pool), question_(world_, *this) {}

  // Answers the call, now or later, and returns to the pool.
  void start(rpc::UnaryCall& call, MemberChange what, AskedBy asked_by);

 private:
  void on_changed() override;
  void on_change_refused(ErrorId why) override;
  void on_leader_answer(const rpc::Status& status, std::string answer) override;
  void on_leader_not_reached() override;
  void on_readable() override;
  void on_refused(const base::Error& error) override;
  void on_expired() override;
  void on_cancelled() override;
  void on_timer();

  void look_for_leader();
  void look_again();
  void respond(const etcdserverpb::MemberAddResponse& answer);
  void fail(const rpc::Status& status);
  rpc::UnaryCall& finish();  // back to the pool; the call is the caller's

  const io::World& world_;
  Context& context_;  // gone when the peers' server goes, and with it calls that still wait
  Membership& membership_;   // likewise
  Pool<MemberOperation>& pool_;
  LeaderQuestion question_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  AskedBy asked_by_ = AskedBy::client;
  bool is_current_ = false;  // this member has applied all that was committed when the request came
  bool is_looking_ = false;  // between two looks for a leader: nobody has been asked, or who was does not lead
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node

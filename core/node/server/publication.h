// core/node/server/publication.h: the steps between a running replica and a member that may serve clients.
//
//   the application's initial check -> the feature level -> the application's own level -> the lineage -> this member's name and URLs
//
// The two levels are agreed as cluster/founding.h describes. The last step goes through the log, so the member has then applied all that
// was committed before its start.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/node/cluster/founding.h"
#include "core/node/lineage/lineage.h"
#include "core/node/request/context.h"
#include "core/node/request/reconciler.h"
#include "core/peer/member.h"
#include "io/callback.h"
#include "io/completion.h"

namespace node::inline lockstep_internal {

class Publication final : private FoundingListener {
 public:
  struct Callbacks {
    // The initial check has ended. Returns whether the member goes on.
    io::CallbackOf<bool(const base::Status& status)> on_checked;
    // As FoundingListener::on_held_below_floor().
    io::Callback on_held_below_floor;
    io::Callback on_published;
  };

  // All references outlive it.
  Publication(Context& context, const peer::Member& member, Lineage& lineage, Callbacks callbacks)
      : context_(context), member_(member), lineage_(lineage), callbacks_(callbacks) {}

  // A member that has never run has nothing to check.
  void begin(bool has_run_before);
  // The last step, which the lineage allows.
  void publish();
  void on_leader();
  void on_membership_changed();
  void stop();

 private:
  void on_checked(const base::Status& status);
  void agree_on(AgreedLevel level);
  void on_founded() override;
  void on_held_below_floor() override;
  void on_published();

  Context& context_;
  const peer::Member& member_;
  Lineage& lineage_;
  const Callbacks callbacks_;
  io::CompletionTo checked_{io::call_to<&Publication::on_checked>(this)};
  std::vector<std::unique_ptr<Founding>> foundings_;  // one per level
  std::optional<Reconciler> publisher_;
  base::StoreGeneration publishing_store_;  // with which the publisher has begun
};

}  // namespace node

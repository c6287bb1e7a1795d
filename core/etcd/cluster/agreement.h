// core/etcd/cluster/agreement.h: something that the leader brings the cluster to as soon as all members can follow.
//   idle -> asking (every member) -> proposed -> waiting -> asking …
//
// Where it is reached nobody is asked.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/etcd/group.h"
#include "core/etcd/request/background_task.h"
#include "core/etcd/request/service_context.h"
#include "core/peer/peer_question.h"
#include "core/replica/replica.h"
#include "io/world.h"

namespace etcd {

class Agreement : public BackgroundTask, private io::Timer, private peer::PeerQuestionListener, private replica::Proposal {
 public:
  ~Agreement() override;

  void start() final { on_group(); }
  void on_leader(base::MemberId leader) final;
  void on_group() final;
  void stop() final;

 protected:
  // Members are asked over `path`, with an empty question, so often; 0: never.
  Agreement(ServiceContext& context, std::string_view path, base::Duration interval = std::chrono::seconds(4));

  virtual bool is_reached() const = 0;
  // The command to propose, or nothing for now. An answer for each other member; nothing of one that was silent.
  virtual std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) = 0;
  virtual void on_agreed() = 0;  // the command was applied

  const io::World& world_;
  const StateMachine& machine_;

 private:
  void on_timer() override;
  void on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> answer) override;
  void on_applied(std::string response) override;
  void on_refused(const base::Error& error) override;
  void pause();
  void decide();

  const std::string path_;
  const base::Duration interval_;
  replica::Replica& replica_;
  PeerAddresses others_;
  std::vector<std::unique_ptr<peer::PeerQuestion>> questions_;  // to those that have an address
  bool is_stopped_ = false;
  bool is_leading_ = false;
  bool is_proposed_ = false;
  // Of the round under way.
  std::size_t open_count_ = 0;
  std::vector<std::optional<std::string>> answers_;
};

}  // namespace etcd

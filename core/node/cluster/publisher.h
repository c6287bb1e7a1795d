// core/node/cluster/publisher.h: a member tells the cluster, through the log, how it is called and where clients reach it.
//   idle -> proposed -> idle: published; or -> waiting -> proposed
//
// The command is idempotent, so a lost one is proposed again after an election timeout. The wait doubles up to the request timeout.
#pragma once

#include <cstdint>
#include <string>

#include "core/node/config.h"
#include "core/replica/replica.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class PublisherListener {
 public:
  virtual void on_published() = 0;  // once

 protected:
  ~PublisherListener() = default;
};

class Publisher final : private replica::Proposal, private io::Timer {
 public:
  Publisher(const io::World& world, const Config& config, replica::Replica& replica, PublisherListener& listener);
  ~Publisher();

  // Requires: the replica has started.
  void start();
  // The previous leader may have lost the proposal. May be called from within a call into the replica.
  void on_leader(base::MemberId leader);
  void stop();  // gives up; no effect when it is not under way

 private:
  enum class Stage : std::uint8_t { idle, proposed, waiting };

  void on_applied(std::string response) override;
  void on_refused(const base::Error& error) override;
  void on_timer() override;
  void propose();

  const io::World& world_;
  const Config& config_;
  replica::Replica& replica_;
  PublisherListener& listener_;
  Stage stage_ = Stage::idle;
  std::string command_;
  base::Duration wait_{};  // for the current attempt
};

}  // namespace node

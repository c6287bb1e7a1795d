// apps/lib/flight/incident/replay_observer.h: decodes the traffic of a replayed member into gRPC and JSON calls, and raft messages.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "apps/lib/hosting/replay/replay_listener.h"
#include "core/raft/message.h"
#include "core/rpc/overheard.h"
#include "io/recording/context.h"
#include "sim/report/story.h"

namespace flight::inline lockstep_internal {

// Describes an application's messages. Without a function, or if it returns an empty string, a call is shown by its method and size.
struct Wording {
  std::string (*request)(std::string_view path, std::string_view message) = nullptr;
  std::string (*answer)(std::string_view path, std::string_view message) = nullptr;
  std::string (*command)(std::string_view bytes) = nullptr;
};

class ReplayObserver : public hosting::ReplayListener, protected node::GatewayObserver {
 public:
  explicit ReplayObserver(const Wording& wording);
  ~ReplayObserver() override;

  // Return false to end the replay before this turn.
  virtual bool on_turn(const sim::StoryMoment& turn);
  virtual void on_process(sim::StoryKind /*what*/, std::string_view /*text*/) {}  // also coverage probes and log lines

  bool on_next_turn(std::uint64_t turn, base::Duration at) final { return on_turn({at, turn}); }
  void on_step(Step step, std::string_view text) final;
  void on_opened(std::uint64_t stream, io::Redaction::Origin origin) final;
  void on_read(std::uint64_t stream, std::string_view bytes) final;
  void on_written(std::uint64_t stream, std::string_view bytes) final;
  void on_gone(std::uint64_t stream) final;
  node::GatewayObserver* gateway_observer() final { return this; }

 protected:
  // Identifies a raft message.
  struct Passage {
    bool is_sent = false;
    base::MemberId other;
    std::uint64_t ordinal = 0;  // position on its connection; the same on both sides
  };
  // Subclasses get gRPC calls through the methods of GatewayObserver too.
  virtual void on_raft(const Passage& /*passage*/, const raft::Message& /*message*/) {}
  virtual void on_peer_lost(base::MemberId /*other*/) {}

  const sim::StoryMoment& now() const { return now_; }
  std::string request_words(const Call& call, std::string_view message) const;
  std::string answer_words(const Call& call, std::string_view message) const;
  // Describes a log entry. Returns an empty string if the entry is not a command.
  std::string entry_words(const io::Appended& entry) const;

 private:
  class Connection;

  Call on_gateway_call(std::uint64_t connection, std::string_view path) final;
  const Wording wording_;
  sim::StoryMoment now_;
  std::uint32_t gateway_calls_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;
};

}  // namespace flight

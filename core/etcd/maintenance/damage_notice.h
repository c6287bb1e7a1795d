// core/etcd/maintenance/damage_notice.h: a member whose files are damaged tells another one, before it ends.
//   idle -> asking (one address after the other, whoever led first) -> waiting -> asking ... -> idle: the alarm is active, or time is up
//
// By itself it can raise no alarm any more: its replica has stopped.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/etcd/group.h"
#include "core/peer/peer_question.h"
#include "io/clock.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace etcd {

class DamageNoticeListener {
 public:
  // On a turn of its own.
  virtual void on_damage_told() = 0;

 protected:
  ~DamageNoticeListener() = default;
};

class DamageNotice final : private peer::PeerQuestionListener, private io::Timer {
 public:
  DamageNotice(const io::World& world, DamageNoticeListener& listener) : world_(world), listener_(listener) {}
  ~DamageNotice() { stop(); }

  // Once. `within`: however many there are to ask.
  void begin(const wal::Identity& self, const PeerAddresses& others, base::MemberId leader, base::Duration within);
  void stop();  // the listener hears nothing; no effect when idle

 private:
  void on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> answer) override;
  void on_timer() override;
  void ask();
  void end(bool is_told);

  const io::World& world_;
  DamageNoticeListener& listener_;
  std::string message_;
  base::Instant until_;
  std::unique_ptr<peer::PeerQuestion> question_;
};

}  // namespace etcd

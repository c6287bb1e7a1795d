// sim/node/client/server_choice.h: the member that a client talks to, and where it goes when that one does not answer.
//
// While things go wrong it may be any. Then nobody has to go by one that stays broken, unless nobody else answers: the group could not
// do without one of them, and none stayed broken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "io/world.h"

namespace sim::inline lockstep_internal {

struct ServerChoiceOptions {
  std::vector<io::Address> servers;
  base::Duration faults_until{};
  std::set<std::uint32_t> broken;     // servers that nobody has to go by when the faults have ended
  std::string_view first_draw;        // the names of what is drawn
  std::string_view next_draw;
};

class ServerChoice {
 public:
  ServerChoice(const io::World& world, ServerChoiceOptions options);

  const io::Address& address() const { return options_.servers[server_]; }
  std::uint32_t number() const { return static_cast<std::uint32_t>(server_); }
  bool is_broken() const { return options_.broken.count(static_cast<std::uint32_t>(server_)) > 0; }
  void on_heard();  // it answers
  void go_elsewhere();

 private:
  bool is_calm() const { return world_.clock.now() >= base::Instant(options_.faults_until); }

  const io::World& world_;
  const ServerChoiceOptions options_;
  std::size_t server_ = 0;
  std::uint64_t moves_ = 0;
  base::Instant heard_at_;
  bool needs_broken_ = false;  // nobody else has answered
};

}  // namespace sim

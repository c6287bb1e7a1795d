// io/recording/network.h: records and replays listeners and streams.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "io/network.h"
#include "io/recording/context.h"
#include "io/recording/loop.h"

namespace io::recording::inline lockstep_internal {

class Network final : public io::Network {
 public:
  Network(Context& context, Loop& loop) : context_(context), loop_(loop) {}
  base::Result<std::unique_ptr<io::Listener>> listen(const Address& address, ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const Address& address, StreamHandler& handler) override;

  // A replay delivers recorded inputs through these functions. These return false if there is no such stream or listener.
  bool accept(std::uint64_t listener);
  bool deliver_input(const Record& input);

 private:
  class Listener;
  class Stream;
  Context& context_;
  Loop& loop_;
  std::map<std::uint64_t, Listener*> listeners_;
  std::map<std::uint64_t, Stream*> streams_;
};

}  // namespace io::recording

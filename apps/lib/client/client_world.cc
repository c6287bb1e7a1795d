#include "apps/lib/client/client_world.h"

#include <sys/eventfd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/real/clock.h"
#include "io/real/descriptor.h"
#include "io/real/errors.h"
#include "io/real/loop.h"
#include "io/real/random.h"
#include "io/real/resolver.h"
#include "io/real/stream.h"
#include "io/tls/secure_network.h"
#include "io/with_network.h"

namespace client::inline lockstep_internal {

namespace {

class NoDisk final : public io::Disk {
  static std::unexpected<base::Error> refuse() { return base::fail(base::Code::invalid, "a client has no disk"); }
  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view /*path*/) override { return refuse(); }
  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view /*path*/, io::Open /*mode*/) override { return refuse(); }
  base::Status create_directory(std::string_view /*path*/) override { return refuse(); }
  base::Status rename(std::string_view /*from*/, std::string_view /*to*/) override { return refuse(); }
  base::Status remove(std::string_view /*path*/) override { return refuse(); }
  base::Result<bool> exists(std::string_view /*path*/) override { return refuse(); }
  base::Result<std::vector<std::string>> list(std::string_view /*directory*/) override { return refuse(); }
  base::Status sync_directory(std::string_view /*directory*/) override { return refuse(); }
  base::Result<std::uint64_t> free_bytes() override { return refuse(); }
  void rest(base::Duration /*time*/) override {}
};

class SilentObserver final : public io::Observer {
  void on_event(const io::Event& /*event*/) override {}
  void log(io::Level /*level*/, std::string_view /*message*/, std::span<const io::LogField> /*fields*/) override {}
};

// io::real::RealNetwork would raise the limit on open files.
class DialingNetwork final : public io::Network {
 public:
  DialingNetwork(io::real::RealLoop& loop, io::Clock& clock) : loop_(loop), clock_(clock), resolver_(loop) {}

 private:
  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& /*address*/, io::ListenHandler& /*handler*/) override {
    return base::fail(base::Code::invalid, "a client does not listen");
  }
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
    return std::make_unique<io::real::RealStream>(loop_, clock_, resolver_, address, handler);
  }

  io::real::RealLoop& loop_;
  io::Clock& clock_;
  io::real::Resolver resolver_;
};

// Runs one job in each turn.
class LoopQueue final : public io::WorkQueue {
 public:
  explicit LoopQueue(io::Loop& loop) : loop_(loop) {}
  LoopQueue(const LoopQueue&) = delete;
  LoopQueue& operator=(const LoopQueue&) = delete;

 private:
  void submit(io::Job& job) override {
    if (jobs_.empty()) loop_.on_next_turn(hook_);
    jobs_.push_back(&job);
  }
  void on_end_of_turn() {
    io::Job& job = *jobs_.front();
    jobs_.pop_front();
    if (!jobs_.empty()) loop_.on_next_turn(hook_);
    job.run();
    job.finished();
  }

  io::Loop& loop_;
  std::deque<io::Job*> jobs_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

class RealClientWorld final : public ClientWorld, private io::Workers {
 public:
  explicit RealClientWorld(std::shared_ptr<io::tls::Trust> trust) {
    if (trust != nullptr) secure_network_.secure_clients(std::move(trust));
  }

 private:
  const io::World& world() const override { return world_; }
  void run_turn(base::Duration wait_max) override { loop_.run_turn(wait_max); }
  std::unique_ptr<io::WorkQueue> open_queue(std::string_view /*owner*/) override { return std::make_unique<LoopQueue>(loop_); }
  // It has no thread to give.
  std::unique_ptr<io::ExternalCall> call(std::function<std::string()> /*function*/, io::ExternalCallListener& /*listener*/) override {
    return nullptr;
  }

  io::real::RealClock clock_;
  io::real::RealLoop loop_{clock_};
  NoDisk disk_;
  DialingNetwork network_{loop_, clock_};
  io::real::RealRandom random_;
  SilentObserver observer_;
  const io::World plain_{clock_, loop_, disk_, network_, random_, *this, observer_};
  io::tls::SecureNetwork secure_network_{plain_};
  const io::World world_ = io::with_network(plain_, secure_network_);
};

// The loop and the resolver each need a descriptor, and end the process if they get none. The third is for the connection.
base::Status check_descriptors() {
  std::array<io::real::Descriptor, 3> probes;
  for (io::real::Descriptor& probe : probes) {
    probe = io::real::Descriptor(::eventfd(0, EFD_CLOEXEC));
    if (!probe.is_open()) return base::fail(base::Code::overloaded, "cannot open a file descriptor: " + io::real::reason_text(errno));
  }
  return {};
}

}  // namespace

base::Result<std::unique_ptr<ClientWorld>> ClientWorld::make(std::shared_ptr<io::tls::Trust> trust) {
  if (base::Status checked = check_descriptors(); !checked) return base::fail(checked.error());
  return std::unique_ptr<ClientWorld>(std::make_unique<RealClientWorld>(std::move(trust)));
}

}  // namespace client

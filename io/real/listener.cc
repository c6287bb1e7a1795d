#include "io/real/listener.h"

#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "io/real/data_directory.h"
#include "io/real/errors.h"
#include "io/real/stream.h"

namespace io::real::inline lockstep_internal {

namespace {

constexpr int kBacklogCount = 4096;  // the kernel lowers it to net.core.somaxconn
// A storm of new connections must not starve the ones that are there; the rest is accepted on the next turn.
constexpr int kAcceptCountPerTurn = 64;
// Out of descriptors or memory: connections wait in the backlog meanwhile.
constexpr base::Duration kPauseAfterShortage = std::chrono::milliseconds(100);

Descriptor bound(const SocketAddress& candidate, const RealListener::Devices& devices, int& error_number) {
  Descriptor socket(::socket(candidate.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  // bind() gives the file the socket's mode, so the file never exists with a wider one.
  if (!socket.is_open() || (devices.is_private && ::fchmod(socket.get(), kFileMode) != 0)) {
    error_number = errno;
    return Descriptor();
  }
  // A restarted member takes its port back at once, although old connections linger in TIME_WAIT.
  set_option(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (devices.shares_ports) set_option(socket.get(), SOL_SOCKET, SO_REUSEPORT, 1);
  if (candidate.family() == AF_INET6) set_option(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  // Accepted sockets inherit these two, which saves two calls for each of them.
  set_option(socket.get(), IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(socket.get(), SOL_SOCKET, SO_KEEPALIVE, 1);
  const auto bind = [&] { return ::bind(socket.get(), candidate.data(), candidate.size()) == 0; };
  const bool is_bound = bind() || (errno == EADDRINUSE && remove_left_socket(candidate) && bind());
  if (!is_bound || ::listen(socket.get(), kBacklogCount) != 0) {
    error_number = errno;
    socket.reset();
  }
  return socket;
}

// The peer gave up while it waited in the backlog, or the network had trouble of its own (accept(2)).
bool concerns_one_connection(int error_number) {
  return error_number == ECONNABORTED || error_number == EINTR || error_number == EPROTO || error_number == EPERM ||
         error_number == ENETDOWN || error_number == ENETUNREACH || error_number == EHOSTDOWN ||
         error_number == EHOSTUNREACH || error_number == ENOPROTOOPT || error_number == ENONET ||
         error_number == EOPNOTSUPP || error_number == ETIMEDOUT;
}

}  // namespace

base::Result<std::unique_ptr<RealListener>> RealListener::open(const Devices& devices, const Address& address,
                                                               const std::vector<SocketAddress>& candidates,
                                                               ListenHandler& handler) {
  ASSERT(!candidates.empty());
  const std::string name = to_text(address);
  if (devices.kept != nullptr && devices.kept->by_address.contains(name)) {
    Descriptor socket = std::move(devices.kept->by_address.extract(devices.kept->by_address.lower_bound(name)).mapped());
    return std::make_unique<RealListener>(devices, name, std::move(socket), SocketFile(address), handler);
  }
  int error_number = 0;
  for (const SocketAddress& candidate : candidates) {
    Descriptor socket = bound(candidate, devices, error_number);
    if (socket.is_open()) return std::make_unique<RealListener>(devices, name, std::move(socket), SocketFile(address), handler);
  }
  return base::fail(error_of(error_number, "listen " + to_text(address)));
}

RealListener::RealListener(const Devices& devices, std::string name, Descriptor socket, SocketFile file, ListenHandler& handler)
    : devices_(devices),
      name_(std::move(name)),
      loop_(devices.loop),
      handler_(handler),
      id_(loop_.enroll(*this)),
      file_(std::move(file)),
      socket_(std::move(socket)) {
  loop_.watch(id_, socket_.get(), EPOLLIN);
}

RealListener::~RealListener() {
  devices_.limiter.forget(*this);
  if (devices_.kept != nullptr && devices_.kept->is_collecting) {
    loop_.watch_other(id_, socket_.get(), 0);
    file_.release();
    devices_.kept->by_address.emplace(name_, std::move(socket_));
  } else {
    ::shutdown(socket_.get(), SHUT_RDWR);  // the child of a fork() would keep the port
  }
  loop_.retire(id_);
}

// The kernel knows a Unix socket with a long path by another name.
Address RealListener::address() const {
  const SocketAddress local = SocketAddress::of_socket(socket_.get());
  return local.family() == AF_UNIX ? Address{name_, 0} : local.address();
}

void RealListener::on_ready(std::uint32_t /*events*/) {
  RealLoop& loop = loop_;
  const SourceId id = id_;
  for (int i = 0; i < kAcceptCountPerTurn; ++i) {
    if (!devices_.limiter.has_free(*taken_)) {
      devices_.limiter.wait(*this);
      return pause("connection limit reached");
    }
    sockaddr_storage storage{};
    auto* const peer = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    Descriptor socket(::accept4(socket_.get(), peer, &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!socket.is_open()) {
      const int error_number = errno;
      if (concerns_one_connection(error_number)) continue;
      if (error_number != EAGAIN) {
        devices_.clock.arm(timer_, devices_.clock.now() + kPauseAfterShortage);
        return pause(reason_text(error_number));
      }
      if (std::exchange(is_short_, false)) devices_.observer.log(Level::info, "accepting new connections again");
      return;
    }
    // Callers of a unix socket have no name. They are known by that of the socket.
    const Address caller = peer->sa_family == AF_UNIX ? Address{name_, 0} : SocketAddress(peer, size).address();
    handler_.on_accept(std::make_unique<RealStream>(loop_, std::move(socket), caller, ConnectionSlot(devices_.limiter, taken_)));
    if (!loop.is_enrolled(id)) return;  // the handler destroyed this listener
  }
}

void RealListener::pause(std::string_view why) {
  // Level-triggered, whoever waits would be reported at once again, and the loop would spin.
  loop_.watch_other(id_, socket_.get(), 0);
  if (std::exchange(is_short_, true)) return;
  const std::string text = to_text(address());
  devices_.observer.log(Level::warn, "not accepting new connections until others close; raise the limit on open files (ulimit -n, LimitNOFILE)",
                        {{"address", std::string_view(text)},
                         {"open", static_cast<std::int64_t>(devices_.limiter.taken())},
                         {"reason", why}});
}

void RealListener::listen_again() {
  loop_.watch_other(id_, socket_.get(), EPOLLIN);
  loop_.again(id_);  // whether or not anybody waits: when nobody does that is worth a line
}

}  // namespace io::real

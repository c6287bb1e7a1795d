// What only this world has: names, ports of the kernel, descriptors. The contract is tested in property_tests/properties/worlds/.
#include <doctest/doctest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "io/real/test_directory.h"
#include "io/real/test_system.h"
#include "io/real/world.h"

namespace io::real {

namespace {

// UBSan looks at an object's type through a pipe. Without a descriptor for it every object is wrong.
#if defined(__has_feature)
#if __has_feature(undefined_behavior_sanitizer)
constexpr bool kChecksNeedDescriptors = true;
#else
constexpr bool kChecksNeedDescriptors = false;
#endif
#else
constexpr bool kChecksNeedDescriptors = false;
#endif

constexpr base::Duration kForEver{-1};

struct Handler final : StreamHandler {
  void on_readable() override {}
  void on_writable() override { is_connected = true; }
  void on_closed(const base::Error& why) override { closed = why.detail; }
  bool is_connected = false;
  std::optional<std::string> closed;
};

struct Acceptor final : ListenHandler {
  void on_accept(std::unique_ptr<Stream> stream) override {
    stream->set_handler(handler);
    streams.push_back(std::move(stream));
  }
  Handler handler;
  std::vector<std::unique_ptr<Stream>> streams;
};

struct NetworkFixture {
  DataDirectory none = DataDirectory::none();
  RealWorld real{none, {}};
  Network& network = real.world().network;
};

}  // namespace

TEST_CASE("a name is resolved off the loop") {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"localhost", 0}, acceptor);
  REQUIRE(listener.has_value());
  Handler handler;
  const auto stream = fixture.network.connect(Address{"localhost", (*listener)->address().port}, handler);
  while (!handler.is_connected && !handler.closed) fixture.real.run_turn(kForEver);
  CHECK_FALSE(handler.closed.has_value());
  CHECK_MESSAGE(stream->peer_text() == to_text((*listener)->address()), "the name has become an address");
}

TEST_CASE("a name that does not exist closes the stream with a text that names it") {
  NetworkFixture fixture;
  Handler handler;
  const auto stream = fixture.network.connect(Address{"no-such-host.invalid", 1}, handler);
  while (!handler.closed) fixture.real.run_turn(kForEver);
  CAPTURE(*handler.closed);
  CHECK_EQ(handler.closed->find("connect no-such-host.invalid:1: look up no-such-host.invalid: "), 0);
}

TEST_CASE("a network without certificates speaks no TLS, rather than nothing but bytes that anybody reads") {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"127.0.0.1", 0, Security::clients}, acceptor);
  REQUIRE_FALSE(listener.has_value());
  CHECK_NE(listener.error().detail.find("no TLS certificates are configured"), std::string::npos);
  Handler handler;
  const auto stream = fixture.network.connect(Address{"127.0.0.1", 1, Security::members}, handler);
  while (!handler.closed) fixture.real.run_turn(kForEver);
  CHECK_EQ(*handler.closed, "connect 127.0.0.1:1: no TLS certificates are configured");
}

TEST_CASE("a lookup may outlive its stream and its world") {
  NetworkFixture fixture;
  Handler handler;
  { const auto stream = fixture.network.connect(Address{"no-such-host.invalid", 1}, handler); }
  fixture.real.run_turn(base::Duration(0));
  CHECK_FALSE(handler.closed.has_value());
}

TEST_CASE("listening on every interface hears IPv4, and shows it as IPv4") {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"", 0}, acceptor);
  REQUIRE(listener.has_value());
  Handler handler;
  const auto stream = fixture.network.connect(Address{"127.0.0.1", (*listener)->address().port}, handler);
  while (acceptor.streams.empty()) fixture.real.run_turn(kForEver);
  const std::string peer = acceptor.streams.front()->peer_text();
  CAPTURE(peer);
  CHECK_EQ(peer.find("127.0.0.1:"), 0);
}

TEST_CASE("a port in use, and a name that means nothing, are refused with the address and the reason") {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"127.0.0.1", 0}, acceptor);
  REQUIRE(listener.has_value());
  const Address address = (*listener)->address();
  const auto second = fixture.network.listen(address, acceptor);
  REQUIRE_FALSE(second.has_value());
  CHECK_EQ(second.error().detail, "listen " + to_text(address) + ": address already in use");

  const auto unknown = fixture.network.listen(Address{"no-such-host.invalid", 0}, acceptor);
  REQUIRE_FALSE(unknown.has_value());
  CHECK_EQ(unknown.error().code, base::Code::invalid);
  CHECK_EQ(unknown.error().detail.find("listen no-such-host.invalid:0: look up"), 0);
}

TEST_CASE("out of descriptors, a listener waits and then goes on" * doctest::skip(kChecksNeedDescriptors)) {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"127.0.0.1", 0}, acceptor);
  REQUIRE(listener.has_value());
  Handler handler;
  const auto stream = fixture.network.connect((*listener)->address(), handler);

  // The lowest free descriptor is the limit: the stream exists, and accepting it takes one more.
  const Descriptor probe(::dup(0));
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  rlimit tight = before;
  tight.rlim_cur = static_cast<rlim_t>(probe.get());
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &tight) == 0);
  while (!handler.is_connected) fixture.real.run_turn(kForEver);
  for (int turn = 0; turn < 3; ++turn) fixture.real.run_turn(base::Duration(0));
  const bool accepted_early = !acceptor.streams.empty();
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK_FALSE(accepted_early);

  while (acceptor.streams.empty()) fixture.real.run_turn(kForEver);
  CHECK_FALSE(handler.closed.has_value());
}

TEST_CASE("who listens on all of IPv4 is reached over IPv6 as well, where there is any") {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"0.0.0.0", 0}, acceptor);
  REQUIRE(listener.has_value());
  for (const char* host : {"127.0.0.1", "::1"}) {
    CAPTURE(host);
    const std::size_t before = acceptor.streams.size();
    Handler handler;
    const auto stream = fixture.network.connect(Address{host, (*listener)->address().port}, handler);
    while (!handler.closed && acceptor.streams.size() == before) fixture.real.run_turn(kForEver);
    const bool has_no_ipv6 = handler.closed && (handler.closed->find("cannot assign") != std::string::npos ||
                                                handler.closed->find("not supported") != std::string::npos);
    CHECK_MESSAGE((acceptor.streams.size() > before || has_no_ipv6), handler.closed.value_or(""));
  }
}

TEST_CASE("of the addresses of a name one is tried after the other, also when the first is silent") {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"127.0.0.1", 0}, acceptor);
  REQUIRE(listener.has_value());
  const std::uint16_t port = (*listener)->address().port;
  // Whoever comes here after the first two hears nothing, not even a refusal.
  const Descriptor silent(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const SocketAddress place = *SocketAddress::from_literal(Address{"127.0.0.2", port});
  REQUIRE(::bind(silent.get(), place.data(), place.size()) == 0);
  REQUIRE(::listen(silent.get(), 0) == 0);
  std::vector<Descriptor> before_us;
  for (int i = 0; i < 2; ++i) {
    before_us.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    static_cast<void>(::connect(before_us.back().get(), place.data(), place.size()));
  }
  test_system().addresses = {"127.0.0.3", "127.0.0.2", "127.0.0.1"};  // nobody listens at the first
  Handler handler;
  const auto stream = fixture.network.connect(Address{"several.test", port}, handler);
  while (!handler.is_connected && !handler.closed) fixture.real.run_turn(kForEver);
  CHECK_MESSAGE(handler.is_connected, handler.closed.value_or(""));
  CHECK_EQ(stream->peer_text(), "127.0.0.1:" + std::to_string(port));
}

TEST_CASE("a unix socket is a file that goes with its listener") {
  const TestDirectory directory;
  const Address address{directory.path("etcd.sock"), 0};
  NetworkFixture fixture;
  Acceptor acceptor;
  auto listener = fixture.network.listen(address, acceptor);
  REQUIRE(listener.has_value());
  CHECK((*listener)->address() == address);
  Handler handler;
  const auto stream = fixture.network.connect(address, handler);
  while (acceptor.streams.empty() || !handler.is_connected) fixture.real.run_turn(kForEver);
  CHECK_EQ(stream->peer_text(), address.host);
  CHECK_EQ(acceptor.streams[0]->peer_text(), address.host);

  const auto second = fixture.network.listen(address, acceptor);
  REQUIRE_FALSE(second.has_value());
  CHECK_EQ(second.error().detail, "listen " + address.host + ": address already in use");
  listener->reset();
  CHECK_FALSE(std::filesystem::exists(address.host));
  Handler late;
  const auto refused = fixture.network.connect(address, late);
  while (!late.closed) fixture.real.run_turn(kForEver);
  CHECK_EQ(*late.closed, "connect " + address.host + ": no such file or directory");
}

TEST_CASE("the name of a unix socket whose process is dead is taken over, and no other file") {
  const TestDirectory directory;
  NetworkFixture fixture;
  Acceptor acceptor;
  const Address left{directory.path("left.sock"), 0};
  {
    const Descriptor dead(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const SocketAddress place = *SocketAddress::from_literal(left);
    REQUIRE(::bind(dead.get(), place.data(), place.size()) == 0);
  }
  REQUIRE(std::filesystem::exists(left.host));
  CHECK(fixture.network.listen(left, acceptor).has_value());

  const Address file{directory.path("notes.txt"), 0};
  std::ofstream(file.host) << "mine";
  CHECK_FALSE(fixture.network.listen(file, acceptor).has_value());
  CHECK(std::filesystem::file_size(file.host) == 4);
  const auto too_long = fixture.network.listen(Address{directory.path(std::string(120, 'x')), 0}, acceptor);
  REQUIRE_FALSE(too_long.has_value());
  CHECK_NE(too_long.error().detail.find("the file name is too long"), std::string::npos);
}

TEST_CASE("a Unix socket works at any length of its directory's path, and a private one ignores the umask") {
  NetworkFixture fixture;
  const TestDirectory directory;
  const std::string deep = directory.path(std::string(200, 'd'));
  std::filesystem::create_directory(deep);
  const Address address{deep + "/admin.sock", 0};
  fixture.real.network().restrict_to_owner(address.host);

  Acceptor acceptor;
  const mode_t mask = ::umask(0);
  auto listener = fixture.network.listen(address, acceptor);
  ::umask(mask);
  REQUIRE(listener.has_value());
  CHECK((*listener)->address() == address);
  using std::filesystem::perms;
  CHECK(std::filesystem::status(address.host).permissions() == (perms::owner_read | perms::owner_write));
  CHECK_FALSE(fixture.network.listen(address, acceptor).has_value());

  listener->reset();
  CHECK_FALSE(std::filesystem::exists(address.host));
}

TEST_CASE("two processes share a port if both want that") {
  NetworkFixture fixture;
  fixture.real.network().share_ports();
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"127.0.0.1", 0}, acceptor);
  REQUIRE(listener.has_value());
  CHECK(fixture.network.listen((*listener)->address(), acceptor).has_value());
}

TEST_CASE("a look-up for which there is no thread is refused, and the next one works") {
  NetworkFixture fixture;
  Handler refused;
  test_system().has_threads = false;
  const auto stream = fixture.network.connect(Address{"localhost", 1}, refused);
  test_system().has_threads = true;
  while (!refused.closed) fixture.real.run_turn(kForEver);
  CHECK_NE(refused.closed->find("cannot create a resolver thread"), std::string::npos);
  Handler next;
  const auto other = fixture.network.connect(Address{"localhost", 1}, next);
  while (!next.closed) fixture.real.run_turn(kForEver);
  CHECK_NE(next.closed->find("connection refused"), std::string::npos);
}

TEST_CASE("a connection for which there is no epoll watch is refused, on either side, and the next one works") {
  NetworkFixture fixture;
  Acceptor acceptor;
  const auto listener = fixture.network.listen(Address{"127.0.0.1", 0}, acceptor);
  REQUIRE(listener.has_value());
  test_system().has_epoll_watches = false;
  Handler refused;
  const auto stream = fixture.network.connect((*listener)->address(), refused);
  while (!refused.closed) fixture.real.run_turn(kForEver);
  CHECK_NE(refused.closed->find("no space left on device"), std::string::npos);
  test_system().has_epoll_watches = true;
  Handler next;
  const auto other = fixture.network.connect((*listener)->address(), next);
  test_system().has_epoll_watches = false;
  while (!acceptor.handler.closed) fixture.real.run_turn(kForEver);
  test_system().has_epoll_watches = true;
  Handler last;
  const auto third = fixture.network.connect((*listener)->address(), last);
  while (!last.is_connected && !last.closed) fixture.real.run_turn(kForEver);
  CHECK(last.is_connected);
}

}  // namespace io::real

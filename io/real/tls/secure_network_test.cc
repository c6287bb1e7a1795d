// TLS over a simulated network, which, unlike loopback, delays and splits writes.
#include "io/tls/secure_network.h"

#include <doctest/doctest.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "io/real/tls/credentials.h"
#include "io/real/tls/test_certificates.h"
#include "io/sim/simulation.h"
#include "io/sim/test_programs.h"

namespace io::real::tls {
namespace {

using io::sim::testing::TestPeer;
using io::sim::testing::TestServer;
using namespace std::chrono_literals;

constexpr std::uint16_t kPort = 2379;

struct TlsFixture {
  TestCertificates files;
  io::sim::Simulation sim{1};
  io::sim::Node& server_node = sim.add_node("server");
  io::tls::SecureNetwork server{server_node.world()};
  std::vector<std::unique_ptr<io::tls::SecureNetwork>> clients;  // each on a machine of its own
  TestServer welcome;

  Settings serving() const {
    return {.own = files.make("server", {.common_name = "server", .hosts = {"server"}, .is_client = true}),
            .trusted_ca_file = files.ca_file()};
  }
  Settings calling(const std::string& name) const { return {.own = files.make(name), .trusted_ca_file = files.ca_file()}; }
  void serve(const Settings& settings, Security security = Security::clients) {
    server.secure_clients(std::make_shared<Credentials>(settings));
    welcome.listener = std::move(*server.listen({"", kPort, security}, welcome));
    CHECK_EQ(welcome.listener->address().security, security);
  }
  std::unique_ptr<TestPeer> call(const Settings& settings) {
    clients.push_back(std::make_unique<io::tls::SecureNetwork>(add_client()));
    clients.back()->secure_clients(std::make_shared<Credentials>(settings));
    return call(*clients.back(), Security::clients);
  }
  std::unique_ptr<TestPeer> call_plainly() { return call(add_client().network, Security::none); }
  const World& add_client() { return sim.add_node("client" + std::to_string(sim.nodes().size())).world(); }
  static std::unique_ptr<TestPeer> call(Network& network, Security security) {
    auto peer = std::make_unique<TestPeer>();
    peer->stream = network.connect({"server", kPort, security}, *peer);
    return peer;
  }
  // The outcome for a client that sends some data.
  std::string outcome(TestPeer& peer) {
    sim.run_until([&] { return peer.is_connected || peer.closed; }, 20s);
    if (peer.is_connected) peer.send("hello");
    sim.run_until([&] { return peer.closed || peer.finished || (!welcome.peers.empty() && welcome.peers.back()->received == "hello"); },
                  20s);
    if (peer.closed) return peer.closed->detail;
    return peer.finished ? "ended" : "heard";
  }
};

bool has(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("tls: both ends authenticate each other, and all data arrives") {
  TlsFixture test;
  test.serve(test.serving());
  const auto client = test.call(test.calling("alice"));
  REQUIRE_EQ(test.outcome(*client), "heard");
  TestPeer& server = *test.welcome.peers.front();
  CHECK(server.stream->is_secure());
  CHECK_EQ(server.stream->verified_identity(), "alice");
  CHECK_EQ(client->stream->verified_identity(), "server");
  const std::string much(3'000'000, 'm');
  server.send(much);
  REQUIRE(test.sim.run_until([&] { return client->received.size() == much.size(); }, 60s));
  CHECK(client->received == much);
  server.stream->finish();
  REQUIRE(test.sim.run_until([&] { return client->finished; }, 1s));
}

TEST_CASE("tls: a rejected client learns the reason, and does not affect others") {
  TlsFixture test;
  const TestCertificates strangers;
  Settings serving = test.serving();
  serving.admission.common_names = {"alice", "server"};
  test.serve(serving);

  const auto refused = [&](const KeyPair& shown, const std::string& ca) {
    const auto client = test.call({.own = shown, .trusted_ca_file = ca});
    return test.outcome(*client);
  };
  const std::string& ca = test.files.ca_file();
  CHECK(has(refused({}, ca), "remote error: tls: certificate required"));
  CHECK(has(refused(strangers.make("alice"), ca), "remote error: tls: unknown certificate authority"));
  CHECK(has(refused(test.files.make("bob"), ca), "remote error: tls: bad certificate"));
  CHECK(has(refused(test.files.make("alice", {.common_name = "alice", .valid_from_days = -9, .valid_to_days = -1, .is_client = true}), ca),
            "remote error: tls: expired certificate"));
  CHECK(has(refused(test.files.make("alice", {.common_name = "alice", .valid_from_days = 1, .is_client = true}), ca),
            "remote error: tls: expired certificate"));
  CHECK(has(refused(test.files.make("alice", {.common_name = "alice"}), ca), "remote error: tls: bad certificate"));
  CHECK(has(refused(test.files.make("alice"), strangers.ca_file()), "x509: certificate signed by unknown authority"));
  CHECK(test.welcome.peers.empty());
  CHECK_EQ(refused(test.files.make("alice"), ca), "heard");
}

TEST_CASE("tls: a client rejects a server that is not the one it dialled") {
  TlsFixture test;
  Settings serving = test.serving();
  serving.own = test.files.make("other", {.common_name = "server", .hosts = {"other"}, .is_client = true});
  serving.trusted_ca_file = "";
  test.serve(serving);
  const auto client = test.call(test.calling("alice"));
  CHECK(has(test.outcome(*client), "x509: certificate is valid for other, not server"));
  Settings careless = test.calling("alice");
  careless.verifies_dialled = false;
  const auto second = test.call(careless);
  CHECK_EQ(test.outcome(*second), "heard");
  CHECK_MESSAGE(second->stream->verified_identity() == "", "an unverified name is not reported");
}

TEST_CASE("tls: an ECDSA certificate without the key usage digitalSignature works with both TLS versions") {
  for (const bool allows_1_3 : {false, true}) {
    CAPTURE(allows_1_3);
    TlsFixture test;
    const Issued issued = issue({.common_name = "server", .hosts = {"server"}, .is_client = true}, &test.files.authority());
    const std::unique_ptr<ASN1_BIT_STRING, Free<&ASN1_BIT_STRING_free>> usage(ASN1_BIT_STRING_new());
    REQUIRE_EQ(ASN1_BIT_STRING_set_bit(usage.get(), 2, 1), 1);  // keyEncipherment
    REQUIRE_EQ(X509_add1_ext_i2d(issued.certificate.get(), NID_key_usage, usage.get(), 1, X509V3_ADD_REPLACE_EXISTING), 1);
    REQUIRE_GT(X509_sign(issued.certificate.get(), test.files.authority().key.get(), EVP_sha256()), 0);
    const Settings both{.own = test.files.write("both", issued), .trusted_ca_file = test.files.ca_file(), .allows_1_3 = allows_1_3};
    test.serve(both);
    const auto client = test.call(both);
    CHECK_EQ(test.outcome(*client), "heard");
  }
}

TEST_CASE("tls: without a CA file clients need no certificate") {
  TlsFixture test;
  Settings serving = test.serving();
  serving.trusted_ca_file = "";
  test.serve(serving);
  const auto client = test.call({.trusted_ca_file = test.files.ca_file()});
  CHECK_EQ(test.outcome(*client), "heard");
  CHECK_EQ(test.welcome.peers.front()->stream->verified_identity(), "");
}

TEST_CASE("tls: one port can serve both TLS and plain clients") {
  TlsFixture test;
  test.serve(test.serving(), Security::clients_or_none);
  const auto secure = test.call(test.calling("alice"));
  CHECK_EQ(test.outcome(*secure), "heard");
  const auto plain = test.call_plainly();
  test.sim.run_until([&] { return plain->is_connected; }, 1s);
  plain->send("GET / HTTP/1.1\r\n\r\n");
  REQUIRE(test.sim.run_until([&] { return test.welcome.peers.size() == 2 && !test.welcome.peers.back()->received.empty(); }, 1s));
  CHECK_EQ(test.welcome.peers.back()->received, "GET / HTTP/1.1\r\n\r\n");
  CHECK_FALSE(test.welcome.peers.back()->stream->is_secure());
  plain->send("more");
  REQUIRE(test.sim.run_until([&] { return test.welcome.peers.back()->received == "GET / HTTP/1.1\r\n\r\nmore"; }, 1s));
  test.welcome.peers.back()->send("answer");
  REQUIRE(test.sim.run_until([&] { return plain->received == "answer"; }, 1s));
}

TEST_CASE("tls: a client that sends nothing or garbage is closed within ten seconds") {
  TlsFixture test;
  test.serve(test.serving());
  const auto silent = test.call_plainly();
  const auto plain = test.call_plainly();
  const auto half = test.call_plainly();
  test.sim.run_for(1s);
  plain->send("GET / HTTP/1.1\r\n\r\n");
  half->send("\x16\x03\x01\x02");
  CHECK(test.sim.run_until([&] { return plain->finished || plain->closed; }, 1s));
  test.sim.run_for(7s);
  CHECK_FALSE((silent->finished || silent->closed || half->finished || half->closed));
  test.sim.run_for(3s);
  CHECK((silent->finished || silent->closed));
  CHECK((half->finished || half->closed));
  CHECK(test.welcome.peers.empty());
}

}  // namespace io::real::tls

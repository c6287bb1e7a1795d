// The factory of this machine's world with OpenSSL.
#include "io/real/tls/credentials.h"
#include "io/real/tls/test_certificates.h"
#include "property_tests/properties/worlds/real_machine.h"
#include "property_tests/properties/worlds/secure_world.h"

namespace property_tests::worlds {

std::unique_ptr<WorldUnderTest> make_world() {
  static const io::real::tls::TestCertificates kCertificates;
  static const io::real::tls::Settings kSettings{.own = kCertificates.make("server", {.hosts = {"127.0.0.1"}, .is_client = true}),
                                                 .trusted_ca_file = kCertificates.ca_file()};
  return std::make_unique<SecureWorldUnderTest<RealWorldUnderTest>>(
      [](const io::World& /*world*/) { return std::make_shared<io::real::tls::Credentials>(kSettings); });
}

}  // namespace property_tests::worlds

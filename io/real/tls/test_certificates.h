// io/real/tls/test_certificates.h: a CA that issues certificates for tests.
#pragma once

#include <string>

#include "core/base/assert.h"
#include "io/real/test_directory.h"
#include "io/real/tls/issue.h"
#include "io/real/tls/settings.h"

namespace io::real::tls {

class TestCertificates {
 public:
  TestCertificates() { ASSERT(save(authority_, path("ca.crt"), path("ca.key")).has_value()); }

  std::string path(const std::string& name) const { return directory_.path(name); }
  // Writes `name`.crt and `name`.key, signed by the CA.
  KeyPair make(const std::string& name, const Subject& subject) const { return write(name, issue(subject, &authority_)); }
  // Issues a certificate for a server or client of that name on this machine.
  KeyPair make(const std::string& common_name) const {
    return make(common_name, {.organization = "", .common_name = common_name, .hosts = {"localhost", "127.0.0.1"}, .is_client = true});
  }
  KeyPair write(const std::string& name, const Issued& issued) const {
    KeyPair files{path(name + ".crt"), path(name + ".key")};
    ASSERT(save(issued, files.certificate_file, files.key_file).has_value());
    return files;
  }
  std::string ca_file() const { return path("ca.crt"); }
  const Issued& authority() const { return authority_; }

 private:
  TestDirectory directory_;
  Issued authority_ =
      issue({.organization = "", .common_name = "test authority", .hosts = {}, .is_authority = true, .is_client = true}, nullptr);
};

}  // namespace io::real::tls

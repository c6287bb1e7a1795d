// Only the static programs contain this file. Their C library and OpenSSL come from the machine that built them, so they must not load
// the modules of the machine that runs them, and they cannot know where it keeps its CAs.
#include <nss.h>
#include <openssl/crypto.h>
#include <openssl/x509.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

namespace {

constexpr std::array kCaBundles = {
    "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch, Alpine
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Fedora
    "/etc/ssl/ca-bundle.pem",                             // SUSE
};

void use_the_machines_ca_bundle() {
  if (::access(X509_get_default_cert_file(), R_OK) == 0) return;
  for (const char* const bundle : kCaBundles) {
    if (::access(bundle, R_OK) != 0) continue;
    ::setenv(X509_get_default_cert_file_env(), bundle, /*replace=*/0);
    return;
  }
}

[[gnu::constructor]] void prepare_static_program() {
  // These two sources are part of glibc. Any other source in /etc/nsswitch.conf is a shared library that needs the machine's own glibc.
  ::__nss_configure_lookup("hosts", "files dns");
  // Likewise, openssl.cnf may name providers, which are shared libraries.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  use_the_machines_ca_bundle();
}

}  // namespace

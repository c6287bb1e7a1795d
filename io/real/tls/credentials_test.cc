#include "io/real/tls/credentials.h"

#include <doctest/doctest.h>
#include <openssl/pem.h>

#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "io/real/tls/pem.h"
#include "io/real/tls/suites.h"
#include "io/real/tls/test_certificates.h"

namespace io::real::tls {
namespace {

std::string read_all(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

// Another file under the same name, as tools that rotate certificates leave it behind.
void replace(const std::string& file, const std::string& text) {
  std::ofstream(file + ".new", std::ios::binary) << text;
  std::filesystem::rename(file + ".new", file);
}

std::string in_utf16(const std::string& text) {
  std::string wide = "\xFF\xFE";
  for (const char c : text) (wide += c) += '\0';
  return wide;
}

std::string with_line_ends(const std::string& text, const std::string& before, const std::string& end) {
  std::string changed;
  bool is_begin = true;
  for (const char c : text) {
    if (std::exchange(is_begin, c == '\n')) changed += before;
    changed += c == '\n' ? end : std::string(1, c);
  }
  return changed;
}

void save_revoked(const std::string& file, const Issued& authority, const std::vector<const X509*>& certificates) {
  const std::unique_ptr<X509_CRL, Free<&X509_CRL_free>> list(X509_CRL_new());
  for (const X509* const certificate : certificates) {
    X509_REVOKED* const revoked = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(revoked, const_cast<ASN1_INTEGER*>(X509_get0_serialNumber(certificate)));
    X509_REVOKED_set_revocationDate(revoked, X509_getm_notBefore(authority.certificate.get()));
    REQUIRE_EQ(X509_CRL_add0_revoked(list.get(), revoked), 1);
  }
  X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(authority.certificate.get()));
  X509_CRL_set1_lastUpdate(list.get(), X509_getm_notBefore(authority.certificate.get()));
  REQUIRE_GT(X509_CRL_sign(list.get(), authority.key.get(), EVP_sha256()), 0);
  unsigned char* der = nullptr;
  const int size = i2d_X509_CRL(list.get(), &der);
  replace(file, std::string(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size)));
  OPENSSL_free(der);
}

std::string refusal(const Settings& settings) {
  const base::Status status = Credentials(settings).check();
  return status ? "" : status.error().detail;
}

bool contains(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("a certificate identifies its owner") {
  const TestCertificates files;
  const Subject subject{.organization = "o", .common_name = "n\xC3\xB6", .hosts = {"a.example", "10.0.0.1", "::1"}};
  const auto read = read_certificates(files.make("x", subject).certificate_file);
  REQUIRE(read.has_value());
  const Certificate parsed = parse(*read->front());
  CHECK_EQ(parsed.common_name, "n\xC3\xB6");
  CHECK_EQ(parsed.dns_names, std::vector<std::string>{"a.example"});
  CHECK_EQ(parsed.ip_addresses, std::vector<std::string>{"10.0.0.1", "::1"});
  CHECK_FALSE(parsed.serial.empty());
  const Validity validity = validity_of(*read->front());
  CHECK_EQ(validity.name, "n\xC3\xB6");
  CHECK_EQ(validity.ends - validity.begins, 365 * 86400);
  CHECK_LE(validity.begins, std::time(nullptr));
  CHECK_EQ(parsed.serial.find_first_not_of("0123456789abcdef"), std::string::npos);
}

TEST_CASE("files are read as people save them") {
  const TestCertificates files;
  const KeyPair own = files.make("server");
  const std::string certificate = read_all(own.certificate_file);
  const std::string key = read_all(own.key_file);
  const auto is_read = [&] { return refusal({.own = own, .trusted_ca_file = own.certificate_file}); };
  for (const auto& change : std::vector<std::function<std::string(const std::string&)>>{
           [](const std::string& text) { return text; },
           [](const std::string& text) { return with_line_ends(text, "", "\r\n"); },
           [](const std::string& text) { return with_line_ends(text, "", "\r"); },
           [](const std::string& text) { return with_line_ends(text, "    ", "  \n\n"); },
           [](const std::string& text) { return "\xEF\xBB\xBF" + text; },
           [](const std::string& text) { return in_utf16(text); },
           [](const std::string& text) { return "subject=CN = server\n" + text + "\nthe end"; },
           [](const std::string& text) { return text.substr(0, text.size() - 1); },
       }) {
    replace(own.certificate_file, change(certificate));
    replace(own.key_file, change(key));
    CHECK_EQ(is_read(), "");
  }
  // Both in one file.
  replace(own.certificate_file, key + certificate);
  replace(own.key_file, key + certificate);
  CHECK_EQ(is_read(), "");
}

TEST_CASE("a file that cannot be used is named, with what is wrong") {
  const TestCertificates files;
  const KeyPair own = files.make("server");
  const KeyPair other = files.make("other");
  const std::string bad = files.path("bad");
  const auto with = [&](const std::string& certificate, const std::string& key, const std::string& ca) {
    std::string why = refusal({.own = {certificate, key}, .trusted_ca_file = ca});
    CAPTURE(why);
    return why;
  };
  CHECK(contains(with(own.certificate_file, other.key_file, ""), "private key does not match public key: " + other.key_file));
  CHECK(contains(with(bad, own.key_file, ""), "read " + bad + ": no such file or directory"));
  CHECK(contains(with(files.path("."), own.key_file, ""), "is a directory"));
  CHECK(contains(with(own.key_file, own.key_file, ""), "has no certificate (found a PEM block of type `EC PRIVATE KEY`)"));
  CHECK(contains(with(own.certificate_file, own.certificate_file, ""),
                 "has no private key that can be read (found a PEM block of type `CERTIFICATE`)"));
  CHECK(contains(with("/dev/zero", own.key_file, ""), "/dev/zero: is larger than 64 MiB"));
  replace(bad, "");
  CHECK(contains(with(bad, own.key_file, ""), "is empty"));
  replace(bad, "\x30\x82\x01\x02");
  CHECK(contains(with(bad, own.key_file, ""), "has no PEM block: convert it from DER"));
  const std::string text = read_all(own.certificate_file);
  replace(bad, text + text.substr(0, text.size() / 2));
  CHECK(contains(with(own.certificate_file, own.key_file, bad), "certificate 2 is corrupt or truncated"));

  // A server cannot prompt for a passphrase.
  const auto key = read_key(own.key_file);
  const BioPtr out(BIO_new_file(bad.c_str(), "w"));
  REQUIRE_EQ(PEM_write_bio_PKCS8PrivateKey(out.get(), key->get(), EVP_aes_256_cbc(), "secret", 6, nullptr, nullptr), 1);
  REQUIRE_EQ(BIO_flush(out.get()), 1);
  CHECK(contains(with(own.certificate_file, bad, ""), "the key has a passphrase"));
  const BioPtr legacy(BIO_new_file(bad.c_str(), "w"));
  const auto* const secret = reinterpret_cast<const unsigned char*>("secret");
  REQUIRE_EQ(PEM_write_bio_PrivateKey_traditional(legacy.get(), key->get(), EVP_aes_256_cbc(), secret, 6, nullptr, nullptr), 1);
  REQUIRE_EQ(BIO_flush(legacy.get()), 1);
  CHECK(contains(with(own.certificate_file, bad, ""), "the key has a passphrase"));
}

TEST_CASE("a replaced file applies to the next handshake, and the last good one stays while it is unreadable") {
  const TestCertificates files;
  const KeyPair own = files.make("server");
  const std::string first = read_all(own.certificate_file);
  Credentials credentials({.own = own});
  Credentials::Complaints complaints;
  const auto before = credentials.for_accepting(complaints);
  REQUIRE(before.has_value());
  CHECK_EQ(credentials.for_accepting(complaints)->get(), before->get());  // the same files: nothing is read again
  files.make("server");
  const auto after = credentials.for_accepting(complaints);
  REQUIRE(after.has_value());
  CHECK_NE(after->get(), before->get());
  CHECK(complaints.empty());

  replace(own.certificate_file, first);  // the key has already been replaced
  CHECK_EQ(credentials.for_accepting(complaints)->get(), after->get());
  std::filesystem::remove(own.certificate_file);
  CHECK_EQ(credentials.for_accepting(complaints)->get(), after->get());
  REQUIRE_EQ(complaints.size(), 2);
  CHECK_EQ(complaints[0].message, "failed to create peer certificate");
  CHECK(contains(complaints[0].error, "private key does not match public key"));
  CHECK_EQ(complaints[1].message, "failed to find peer cert files");
  complaints.clear();
  files.make("server");
  CHECK_NE(credentials.for_accepting(complaints)->get(), after->get());
  CHECK(complaints.empty());
}

TEST_CASE("CAs are reloaded, and an invalid CA file admits no additional client") {
  const TestCertificates files;
  const std::string ca = files.path("trusted");
  replace(ca, read_all(files.ca_file()));
  Credentials credentials({.own = files.make("server"), .trusted_ca_file = ca});
  Credentials::Complaints complaints;
  const auto before = credentials.for_accepting(complaints);
  REQUIRE(before.has_value());
  for (const std::string& text : {std::string(), std::string("-----BEGIN CERTIFICATE-----\nMII"), read_all(files.path("server.key"))}) {
    replace(ca, text);
    for (int i = 0; i < 2; ++i) {  // it is checked again each time
      complaints.clear();
      CHECK_EQ(credentials.for_accepting(complaints)->get(), before->get());
      REQUIRE_EQ(complaints.size(), 1);
      CHECK(contains(complaints[0].error, ca));
    }
  }
  complaints.clear();
  replace(ca, read_all(files.ca_file()) + read_all(files.path("server.crt")));
  CHECK_NE(credentials.for_accepting(complaints)->get(), before->get());
  CHECK(complaints.empty());
}

TEST_CASE("the CRL is reloaded, and the check fails without it") {
  const TestCertificates files;
  const std::string list = files.path("revoke.crl");
  const auto certificate = read_certificates(files.make("gone").certificate_file);
  REQUIRE(certificate.has_value());
  const std::string serial = parse(*certificate->front()).serial;
  save_revoked(list, files.authority(), {});
  Credentials credentials({.own = files.make("server"), .revocation_file = list});
  CHECK(credentials.check().has_value());
  CHECK(credentials.check_revoked({serial}).has_value());
  save_revoked(list, files.authority(), {certificate->front().get()});
  CHECK(credentials.check_revoked({"1"}).has_value());
  CHECK_EQ(credentials.check_revoked({"1", serial}).error().detail, "transport: certificate serial " + serial + " revoked");
  replace(list, read_all(list).substr(0, 100));
  CHECK_FALSE(credentials.check_revoked({"1"}).has_value());
  std::filesystem::remove(list);
  CHECK_FALSE(credentials.check_revoked({"1"}).has_value());
  CHECK_FALSE(credentials.check().has_value());
}

TEST_CASE("a client sends only its certificate file, so the serial number of its CA is not looked up in the CRL") {
  const TestCertificates files;
  const std::string list = files.path("revoke.crl");
  save_revoked(list, files.authority(), {files.authority().certificate.get()});
  Credentials credentials({.own = files.make("member"), .trusted_ca_file = files.ca_file(), .revocation_file = list});
  Credentials::Complaints complaints;
  const auto client = std::move(*credentials.dial("localhost", complaints));
  const auto server = std::move(*credentials.accept(complaints));
  for (int flight = 0; flight < 2; ++flight) {
    client->handshake(std::exchange(server->output(), {}));
    server->handshake(std::exchange(client->output(), {}));
  }
  REQUIRE(server->is_verified());
  CHECK(credentials.let_in(*server, "127.0.0.1").has_value());
}

TEST_CASE("cipher suites go by their standard names") {
  const auto two = parse_suites("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_256_CBC_SHA");
  REQUIRE(two.has_value());
  CHECK_EQ(*two, "ECDHE-RSA-AES128-GCM-SHA256:AES256-SHA");
  CHECK_EQ(parse_suites("x").error().detail, "unexpected TLS cipher suite \"x\"");
  CHECK(contains(parse_suites("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384").error().detail, "HTTP/2 needs one of"));
}

}  // namespace io::real::tls

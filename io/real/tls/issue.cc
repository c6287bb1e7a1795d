#include "io/real/tls/issue.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/real/data_directory.h"
#include "io/real/descriptor.h"
#include "io/real/errors.h"
#include "io/real/socket_address.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

void add_name(X509_NAME& name, const char* field, const std::string& value) {
  if (value.empty()) return;
  ASSERT(X509_NAME_add_entry_by_txt(&name, field, MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(value.data()),
                                    static_cast<int>(value.size()), -1, 0) == 1);
}

void add_extension(X509& certificate, X509& issuer, int id, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  const std::unique_ptr<X509_EXTENSION, Free<&X509_EXTENSION_free>> extension(X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str()));
  ASSERT(extension != nullptr);
  ASSERT(X509_add_ext(&certificate, extension.get(), -1) == 1);
}

std::string alternative_names(const std::vector<std::string>& hosts) {
  std::vector<std::string> names;
  for (const std::string& host : hosts) {
    const bool is_address = SocketAddress::from_literal({host, 0}).has_value();
    names.push_back((is_address ? "IP:" : "DNS:") + host);
  }
  return base::joined(names, ",");
}

void set_serial(X509& certificate) {
  const std::unique_ptr<BIGNUM, Free<&BN_free>> number(BN_new());
  ASSERT(BN_rand(number.get(), 127, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1);
  ASSERT(BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(&certificate)) != nullptr);
}

// Creates a new file, after removing any partial one that an earlier start left.
base::Result<BioPtr> create(const std::string& file) {
  if (::unlink(file.c_str()) != 0 && errno != ENOENT) return base::fail(error_of(errno, "remove " + file));
  const int descriptor = ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kFileMode);
  if (descriptor < 0) return base::fail(error_of(errno, "create " + file));
  return BioPtr(BIO_new_fd(descriptor, BIO_CLOSE));
}

base::Status make_directories(const std::string& path) {
  for (std::size_t at = path.find('/', 1);; at = path.find('/', at + 1)) {
    const std::string part = path.substr(0, at);
    if (::mkdir(part.c_str(), kDirectoryMode) != 0 && errno != EEXIST) return base::fail(error_of(errno, "create " + part));
    if (at == std::string::npos) return {};
  }
}

bool exists(const std::string& file) { return ::access(file.c_str(), F_OK) == 0; }

}  // namespace

Issued issue(const Subject& subject, const Issued* issuer) {
  Issued issued{X509Ptr(X509_new()), KeyPtr(EVP_EC_gen(OBJ_nid2sn(subject.curve)))};
  ASSERT(issued.certificate != nullptr);
  ASSERT(issued.key != nullptr);
  X509& certificate = *issued.certificate;
  ASSERT(X509_set_version(&certificate, X509_VERSION_3) == 1);
  set_serial(certificate);
  ASSERT(X509_time_adj_ex(X509_getm_notBefore(&certificate), subject.valid_from_days, 0, nullptr) != nullptr);
  ASSERT(X509_time_adj_ex(X509_getm_notAfter(&certificate), subject.valid_to_days, 0, nullptr) != nullptr);
  X509_NAME* const name = X509_get_subject_name(&certificate);
  add_name(*name, "O", subject.organization);
  add_name(*name, "CN", subject.common_name);
  X509& signer = issuer == nullptr ? certificate : *issuer->certificate;
  ASSERT(X509_set_issuer_name(&certificate, X509_get_subject_name(&signer)) == 1);
  ASSERT(X509_set_pubkey(&certificate, issued.key.get()) == 1);

  add_extension(certificate, signer, NID_basic_constraints, subject.is_authority ? "critical,CA:TRUE" : "critical,CA:FALSE");
  add_extension(
      certificate, signer, NID_key_usage,
      subject.is_authority ? "critical,digitalSignature,keyEncipherment,keyCertSign,cRLSign" : "critical,digitalSignature,keyEncipherment");
  add_extension(certificate, signer, NID_ext_key_usage, subject.is_client ? "serverAuth,clientAuth" : "serverAuth");
  if (!subject.hosts.empty()) add_extension(certificate, signer, NID_subject_alt_name, alternative_names(subject.hosts));
  ASSERT(X509_sign(&certificate, issuer == nullptr ? issued.key.get() : issuer->key.get(), EVP_sha256()) > 0);
  ERR_clear_error();
  return issued;
}

base::Status save(const Issued& issued, const std::string& certificate_file, const std::string& key_file) {
  base::Result<BioPtr> certificate = create(certificate_file);
  if (!certificate) return base::fail(certificate.error());
  base::Result<BioPtr> key = create(key_file);
  if (!key) return base::fail(key.error());
  const bool is_written = PEM_write_bio_X509(certificate->get(), issued.certificate.get()) == 1 &&
                          PEM_write_bio_PrivateKey_traditional(key->get(), issued.key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1;
  if (!is_written) return base::fail(error_of(errno, "write " + certificate_file + " and " + key_file));
  return {};
}

base::Status provide_self_signed(const std::string& directory, const std::vector<std::string>& hosts, int years) {
  const std::string certificate_file = directory + "/cert.pem";
  const std::string key_file = directory + "/key.pem";
  if (exists(certificate_file) && exists(key_file)) return {};
  if (base::Status made = make_directories(directory); !made) return made;
  const Subject subject{.organization = "etcd",
                        .common_name = "",
                        .hosts = hosts,
                        .valid_from_days = 0,
                        .valid_to_days = 365 * years,
                        .is_authority = true,
                        .is_client = false,
                        .curve = NID_secp521r1};
  return save(issue(subject, nullptr), certificate_file, key_file);
}

}  // namespace io::real::tls

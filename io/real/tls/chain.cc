#include "io/real/tls/chain.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "io/real/tls/certificate_fields.h"
#include "io/real/tls/error_text.h"
#include "io/real/tls/name_constraints.h"
#include "io/real/tls/pem.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

constexpr int kIssuerAttemptsMax = 100;  // as in Go
constexpr std::size_t kNameComparisonsMax = 1U << 20U;

struct ChainCertificate {
  X509Ptr x509;
  CertificateFields fields;
  bool is_trusted = false;
};

X509Ptr share(X509* certificate) {
  X509_up_ref(certificate);
  return X509Ptr(certificate);
}

std::string der_of(const X509* certificate) {
  std::string der(static_cast<std::size_t>(std::max(i2d_X509(certificate, nullptr), 0)), '\0');
  auto* at = reinterpret_cast<unsigned char*>(der.data());
  if (!der.empty()) i2d_X509(certificate, &at);
  return der;
}

// Byte for byte: X509_NAME_cmp ignores case, spaces and string types.
bool is_same_name(const X509_NAME* left, const X509_NAME* right) {
  const auto der = [](const X509_NAME* name) {
    const unsigned char* bytes = nullptr;
    std::size_t size = 0;
    X509_NAME_get0_der(name, &bytes, &size);
    return std::string_view(reinterpret_cast<const char*>(bytes), size);
  };
  return der(left) == der(right);
}

// Two certificates of one entity, such as a cross-signed pair, never appear in one path. This ends cycles.
bool is_same_entity(const X509* left, const X509* right) {
  const auto alternative_names = [](const X509* certificate) {
    X509_EXTENSION* const extension = X509_get_ext(certificate, X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1));
    return extension == nullptr ? std::string_view() : bytes_of(X509_EXTENSION_get_data(extension));
  };
  return is_same_name(X509_get_subject_name(left), X509_get_subject_name(right)) &&
         bytes_of(X509_get0_pubkey_bitstr(left)) == bytes_of(X509_get0_pubkey_bitstr(right)) &&
         alternative_names(left) == alternative_names(right);
}

bool has_secure_signature_algorithm(X509* certificate) {
  std::uint32_t flags = 0;
  switch (X509_get_signature_nid(certificate)) {
    case NID_sha256WithRSAEncryption:
    case NID_sha384WithRSAEncryption:
    case NID_sha512WithRSAEncryption:
    case NID_ecdsa_with_SHA256:
    case NID_ecdsa_with_SHA384:
    case NID_ecdsa_with_SHA512:
    case NID_ED25519: return true;
    // The flag says: one of these three hashes, the same for the mask, and a salt of its size.
    case NID_rsassaPss:
      return X509_get_signature_info(certificate, nullptr, nullptr, nullptr, &flags) == 1 && (flags & X509_SIG_INFO_TLS) != 0;
    default: return false;
  }
}

Rejection unknown_authority(const std::string& hint) {
  return {"x509: certificate signed by unknown authority" + (hint.empty() ? "" : " (" + hint + ")"),
          X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY};
}

// A depth-first search from the leaf, which ends at the first valid path.
class PathBuilder {
 public:
  PathBuilder(X509_STORE_CTX& context, Usage usage) : context_(context), usage_(usage) {}

  std::optional<Rejection> verify() {
    std::vector<X509*> sent = {X509_STORE_CTX_get0_cert(&context_)};
    const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_untrusted(&context_);
    for (int i = 0; i < sk_X509_num(chain); ++i) sent.push_back(sk_X509_value(chain, i));
    std::set<std::string> seen;
    for (X509* const certificate : sent) {
      if (!seen.insert(der_of(certificate)).second) continue;
      base::Result<CertificateFields> fields = decode_fields(*certificate);
      if (!fields) return Rejection{fields.error().detail};
      presented_.push_back({share(certificate), std::move(*fields)});
    }
    X509* const leaf = sent.front();
    if (!is_signing_key(X509_get0_pubkey(leaf))) return Rejection{"x509: unsupported public key: " + std::string(kSigningKeys)};
    if (std::optional<Rejection> why = check_alone(presented_.front())) return why;
    path_.push_back(&presented_.front());
    for (const ChainCertificate& trusted : trusted_named(X509_get_subject_name(leaf))) {
      if (der_of(trusted.x509.get()) == der_of(leaf)) return check_path();
    }
    if (extend()) return std::nullopt;
    if (attempts_ > kIssuerAttemptsMax) return Rejection{"x509: signature check attempts limit reached while verifying certificate chain"};
    return rejection_ ? *rejection_ : unknown_authority(hint_);
  }

 private:
  std::vector<ChainCertificate> trusted_named(const X509_NAME* name) const {
    std::vector<ChainCertificate> found;
    STACK_OF(X509)* const stack = X509_STORE_CTX_get1_certs(&context_, name);
    while (X509Ptr certificate{sk_X509_shift(stack)}) {
      // Only the system's store has trust settings.
      const int trust = usage_ == Usage::client_auth ? X509_TRUST_SSL_CLIENT : X509_TRUST_SSL_SERVER;
      if (X509_check_trust(certificate.get(), trust, 0) == X509_TRUST_REJECTED) continue;
      base::Result<CertificateFields> fields = decode_fields(*certificate);
      if (fields) found.push_back({std::move(certificate), std::move(*fields), true});
    }
    sk_X509_free(stack);
    return found;
  }

  // Trusted certificates come first. Key identifiers only order the candidates, which matters because attempts are limited.
  std::vector<const ChainCertificate*> candidates_for(const ChainCertificate& child, const std::vector<ChainCertificate>& trusted) const {
    std::vector<const ChainCertificate*> candidates;
    for (const auto* const pool : {&trusted, &presented_}) {
      for (const ChainCertificate& one : *pool) {
        const bool is_named = is_same_name(X509_get_subject_name(one.x509.get()), X509_get_issuer_name(child.x509.get()));
        if (is_named && &one != path_.front()) candidates.push_back(&one);
      }
    }
    const auto rank = [&wanted = child.fields.authority_key_id](const ChainCertificate* one) {
      const std::string& id = one->fields.subject_key_id;
      return std::tuple(!one->is_trusted, id != wanted, id.empty() == wanted.empty());
    };
    std::stable_sort(candidates.begin(), candidates.end(), [&](const auto* left, const auto* right) { return rank(left) < rank(right); });
    return candidates;
  }

  // Whether `path_` can be completed to a valid path.
  bool extend() {
    const ChainCertificate& child = *path_.back();
    const std::vector<ChainCertificate> trusted = trusted_named(X509_get_issuer_name(child.x509.get()));
    for (const ChainCertificate* const issuer : candidates_for(child, trusted)) {
      if (++attempts_ > kIssuerAttemptsMax) return false;
      const auto is_issuer = [&](const ChainCertificate* one) { return is_same_entity(one->x509.get(), issuer->x509.get()); };
      if (std::any_of(path_.begin(), path_.end(), is_issuer)) continue;
      if (std::string defect = signature_defect(child, *issuer); !defect.empty()) {
        if (hint_.empty()) hint_ = std::move(defect);
        continue;
      }
      std::optional<Rejection> why = check_issuer(*issuer);
      path_.push_back(issuer);
      if (!why && issuer->is_trusted) why = check_path();
      const bool is_complete = !why && (issuer->is_trusted || extend());
      path_.pop_back();
      if (is_complete) return true;
      if (why) rejection_ = std::move(why);
    }
    return false;
  }

  // Returns an empty string if `issuer` may sign certificates, and has signed `child`.
  static std::string signature_defect(const ChainCertificate& child, const ChainCertificate& issuer) {
    const bool is_old_root = issuer.is_trusted && X509_get_version(issuer.x509.get()) != X509_VERSION_3;
    if (!issuer.fields.is_ca && !is_old_root) return "the issuer's basic constraints lack CA:TRUE";
    if (!issuer.fields.may_sign_certificates) return "the issuer's key usage lacks keyCertSign";
    EVP_PKEY* const key = X509_get0_pubkey(issuer.x509.get());
    if (!is_signing_key(key)) return "the issuer's key is unsupported: " + std::string(kSigningKeys);
    if (!has_secure_signature_algorithm(child.x509.get())) {
      return "insecure or unsupported signature algorithm " + std::string(OBJ_nid2sn(X509_get_signature_nid(child.x509.get())));
    }
    return X509_verify(child.x509.get(), key) == 1 ? "" : "a CA has the issuer's name but a different key";
  }

  std::optional<Rejection> check_alone(const ChainCertificate& certificate) const {
    if (certificate.fields.has_unhandled_critical_extension) return Rejection{"x509: unhandled critical extension"};
    const Validity validity = validity_of(*certificate.x509);
    if (now_ >= validity.begins && now_ < validity.ends) return std::nullopt;
    return Rejection{validity_text(now_ >= validity.begins, *certificate.x509), X509_V_ERR_CERT_HAS_EXPIRED};
  }

  // Unlike in RFC 5280, self-issued intermediates count towards the path length.
  std::optional<Rejection> check_issuer(const ChainCertificate& issuer) const {
    if (issuer.fields.path_length && std::cmp_greater(path_.size() - 1, *issuer.fields.path_length)) {
      return Rejection{"x509: too many intermediates for path length constraint"};
    }
    return check_alone(issuer);
  }

  // Usages and name constraints bind along the whole path, the trusted certificate included.
  std::optional<Rejection> check_path() {
    for (std::size_t i = 0; i < path_.size(); ++i) {
      const CertificateFields& fields = path_[i]->fields;
      if (!(usage_ == Usage::client_auth ? fields.allows_client_auth : fields.allows_server_auth)) {
        return Rejection{"x509: certificate specifies an incompatible key usage"};
      }
      for (std::size_t below = 0; below < i; ++below) {
        const base::Status allowed = check_name_constraints(fields, path_[below]->fields.names, comparisons_left_);
        if (allowed) continue;
        return Rejection{"x509: a root or intermediate certificate is not authorized to sign for this name: " + allowed.error().detail};
      }
    }
    if (!has_valid_policies()) return Rejection{"x509: no valid chains built: invalid policies"};
    return std::nullopt;
  }

  // RFC 5280 §6.1, with any policy acceptable. Only policy constraints and mappings below the trusted certificate can make that fail.
  bool has_valid_policies() const {
    if (std::none_of(path_.begin(), path_.end() - 1, [](const ChainCertificate* one) { return one->fields.has_policy_rules; })) return true;
    STACK_OF(X509)* const certificates = sk_X509_new_null();
    STACK_OF(ASN1_OBJECT)* const acceptable = sk_ASN1_OBJECT_new_null();
    bool is_valid = sk_ASN1_OBJECT_push(acceptable, OBJ_nid2obj(NID_any_policy)) > 0;
    for (const ChainCertificate* const one : path_) is_valid = is_valid && sk_X509_push(certificates, one->x509.get()) > 0;
    X509_POLICY_TREE* tree = nullptr;
    int is_explicit = 0;
    is_valid = is_valid && X509_policy_check(&tree, &is_explicit, certificates, acceptable, 0) == X509_PCY_TREE_VALID;
    X509_policy_tree_free(tree);
    sk_ASN1_OBJECT_free(acceptable);
    sk_X509_free(certificates);
    return is_valid;
  }

  X509_STORE_CTX& context_;
  const Usage usage_;
  const std::time_t now_ = std::time(nullptr);
  std::vector<ChainCertificate> presented_;    // the leaf first; no duplicates
  std::vector<const ChainCertificate*> path_;  // the leaf first
  int attempts_ = 0;
  std::size_t comparisons_left_ = kNameComparisonsMax;
  std::optional<Rejection> rejection_;  // the rejection of the last issuer or path that failed despite good signatures
  std::string hint_;                    // why the first candidate was not the issuer
};

}  // namespace

std::optional<Rejection> verify_chain(X509_STORE_CTX& context, Usage usage) {
  std::optional<Rejection> rejection = PathBuilder(context, usage).verify();
  ERR_clear_error();  // failed candidates leave errors, which libssl would take for its own
  return rejection;
}

}  // namespace io::real::tls

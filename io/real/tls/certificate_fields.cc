#include "io/real/tls/certificate_fields.h"

#include <openssl/core_names.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace io::real::tls::inline lockstep_internal {

namespace {

constexpr int kRsaBitsMin = 1024;
constexpr int kRsaBitsMax = 8192;  // with the next limit, this bounds the cost of a signature check
constexpr int kRsaExponentBitsMax = 31;
constexpr int kKeyCertSignBit = 5;
constexpr int kKeyUsageBits = 9;

bool is_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](unsigned char c) { return c < 128; });
}

// Whether `text` has only ASCII letters, digits and these other characters.
bool is_made_of(std::string_view text, std::string_view others) {
  return std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || others.find(c) != std::string_view::npos;
  });
}

// OpenSSL has already checked the encoding of UTF-8 and BMP strings.
bool has_valid_strings(const X509_NAME* name) {
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, i));
    const int type = ASN1_STRING_type(value);
    const std::string_view text = bytes_of(value);
    const bool is_valid = type == V_ASN1_UTF8STRING || type == V_ASN1_T61STRING || type == V_ASN1_BMPSTRING ||
                          (type == V_ASN1_PRINTABLESTRING && is_made_of(text, " '()+,-./:=?*&")) ||
                          (type == V_ASN1_IA5STRING && is_ascii(text)) ||
                          (type == V_ASN1_NUMERICSTRING && text.find_first_not_of("0123456789 ") == std::string_view::npos);
    if (!is_valid) return false;
  }
  return true;
}

// Returns an empty string if the key has no defect. An unknown key type is not a defect, since such a certificate may be an unused part of
// a chain.
std::string_view key_defect(const X509& certificate) {
  ASN1_OBJECT* type = nullptr;
  const unsigned char* bytes = nullptr;
  int size = 0;
  X509_ALGOR* algorithm = nullptr;
  X509_PUBKEY_get0_param(&type, &bytes, &size, &algorithm, X509_get_X509_PUBKEY(&certificate));
  int parameter_type = 0;
  const void* parameter = nullptr;
  X509_ALGOR_get0(nullptr, &parameter_type, &parameter, algorithm);
  const EVP_PKEY* const key = X509_get0_pubkey(&certificate);
  if (OBJ_obj2nid(type) == NID_rsaEncryption) {
    if (key == nullptr || parameter_type != V_ASN1_NULL) return "invalid RSA public key";
    if (EVP_PKEY_get_bits(key) > kRsaBitsMax) return "RSA key larger than 8192 bits";
  } else if (OBJ_obj2nid(type) == NID_X9_62_id_ecPublicKey) {
    constexpr std::array kCurves = {NID_secp224r1, NID_X9_62_prime256v1, NID_secp384r1, NID_secp521r1};
    const int curve = parameter_type == V_ASN1_OBJECT ? OBJ_obj2nid(static_cast<const ASN1_OBJECT*>(parameter)) : NID_undef;
    if (std::find(kCurves.begin(), kCurves.end(), curve) == kCurves.end()) {
      return "unsupported elliptic curve: use the named curve P-256, P-384 or P-521";
    }
    if (key == nullptr || size == 0 || bytes[0] != POINT_CONVERSION_UNCOMPRESSED) return "invalid or compressed ECDSA public key";
  }
  return {};
}

// Returns the URI's host without user and port. Returns an empty string if the URI has no authority, and nullopt if it is malformed.
std::optional<std::string> uri_host(std::string_view uri) {
  if (uri.starts_with(':') || std::any_of(uri.begin(), uri.end(), [](char c) { return c < ' ' || c == '\x7f'; })) return std::nullopt;
  const std::size_t slash = uri.find_first_of("/?#");
  const bool has_authority = slash != std::string_view::npos && uri.substr(slash, 2) == "//" && (slash == 0 || uri.find(':') == slash - 1);
  if (!has_authority) return "";
  std::string_view host = uri.substr(slash + 2);
  host = host.substr(0, host.find_first_of("/?#"));
  host.remove_prefix(host.rfind('@') + 1);
  if (!is_domain(host) || !is_made_of(host, "-._~!$&'()*+,;=:[]<>\"")) return std::nullopt;
  const std::size_t colon = host.ends_with(']') ? std::string_view::npos : host.rfind(':');
  if (colon != std::string_view::npos && host.find_first_not_of("0123456789", colon + 1) != std::string_view::npos) return std::nullopt;
  return std::string(host.substr(0, colon));
}

// Returns false if the name is malformed.
bool add_general_name(const GENERAL_NAME& name, GeneralNames& names) {
  switch (name.type) {
    case GEN_DNS: return is_ascii(names.dns.emplace_back(bytes_of(name.d.dNSName)));
    case GEN_EMAIL: return is_ascii(names.emails.emplace_back(bytes_of(name.d.rfc822Name)));
    case GEN_URI: return is_ascii(names.uri_hosts.emplace_back(bytes_of(name.d.uniformResourceIdentifier)));
    case GEN_IPADD: names.ips.emplace_back(bytes_of(name.d.iPAddress)); return true;
    default: names.has_other_types = true; return true;
  }
}

bool read_alternative_names(const GENERAL_NAMES& list, GeneralNames& names) {
  for (int i = 0; i < sk_GENERAL_NAME_num(&list); ++i) {
    if (!add_general_name(*sk_GENERAL_NAME_value(&list, i), names)) return false;
  }
  for (std::string& uri : names.uri_hosts) {
    std::optional<std::string> host = uri_host(uri);
    if (!host) return false;
    uri = std::move(*host);
  }
  return std::all_of(names.ips.begin(), names.ips.end(), [](const std::string& ip) { return ip.size() == 4 || ip.size() == 16; });
}

// An address, and a mask of ones followed by zeros.
bool is_ip_range(std::string_view range) {
  if (range.size() != 8 && range.size() != 32) return false;
  const std::size_t edge = range.find_first_not_of('\xff', range.size() / 2);
  if (edge == std::string_view::npos) return true;
  const unsigned zeros = 255U - static_cast<unsigned char>(range[edge]);
  return (zeros & (zeros + 1)) == 0 && range.find_first_not_of('\0', edge + 1) == std::string_view::npos;
}

bool read_subtrees(const STACK_OF(GENERAL_SUBTREE) * subtrees, GeneralNames& names) {
  for (int i = 0; i < sk_GENERAL_SUBTREE_num(subtrees); ++i) {
    if (!add_general_name(*sk_GENERAL_SUBTREE_value(subtrees, i)->base, names)) return false;
  }
  for (const auto* const domains : {&names.dns, &names.emails, &names.uri_hosts}) {
    for (const std::string& domain : *domains) {
      if (!is_domain(std::string_view(domain).substr(domain.size() > 1 && domain.front() == '.' ? 1 : 0))) return false;
    }
  }
  return std::all_of(names.ips.begin(), names.ips.end(), &is_ip_range);
}

// Returns null if the extension is malformed.
template <typename T, void (*kFree)(T*)>
std::unique_ptr<T, Free<kFree>> decoded(X509_EXTENSION* extension) {
  return std::unique_ptr<T, Free<kFree>>(static_cast<T*>(X509V3_EXT_d2i(extension)));
}
void free_policy_mappings(POLICY_MAPPINGS* mappings) { sk_POLICY_MAPPING_pop_free(mappings, &POLICY_MAPPING_free); }

// Returns false if the extension is malformed, or is critical although RFC 5280 forbids that.
bool read_extension(X509_EXTENSION* extension, CertificateFields& fields) {
  const bool is_critical = X509_EXTENSION_get_critical(extension) != 0;
  const auto note_unhandled = [&] { fields.has_unhandled_critical_extension |= is_critical; };
  switch (OBJ_obj2nid(X509_EXTENSION_get_object(extension))) {
    case NID_basic_constraints: {
      const auto value = decoded<BASIC_CONSTRAINTS, &BASIC_CONSTRAINTS_free>(extension);
      if (!value) return false;
      fields.is_ca = value->ca != 0;
      if (value->pathlen != nullptr) fields.path_length = ASN1_INTEGER_get(value->pathlen);
      return fields.path_length.value_or(0) >= 0;
    }
    case NID_key_usage: {
      const auto bits = decoded<ASN1_BIT_STRING, &ASN1_BIT_STRING_free>(extension);
      if (!bits) return false;
      bool has_any = false;
      for (int bit = 0; bit < kKeyUsageBits; ++bit) has_any |= ASN1_BIT_STRING_get_bit(bits.get(), bit) != 0;
      fields.may_sign_certificates = !has_any || ASN1_BIT_STRING_get_bit(bits.get(), kKeyCertSignBit) != 0;
      return true;
    }
    case NID_ext_key_usage: {
      const auto usages = decoded<EXTENDED_KEY_USAGE, &EXTENDED_KEY_USAGE_free>(extension);
      if (!usages) return false;
      fields.allows_client_auth = fields.allows_server_auth = sk_ASN1_OBJECT_num(usages.get()) == 0;
      for (int i = 0; i < sk_ASN1_OBJECT_num(usages.get()); ++i) {
        const int usage = OBJ_obj2nid(sk_ASN1_OBJECT_value(usages.get(), i));
        fields.allows_client_auth |= usage == NID_client_auth || usage == NID_anyExtendedKeyUsage;
        fields.allows_server_auth |= usage == NID_server_auth || usage == NID_anyExtendedKeyUsage;
      }
      return true;
    }
    case NID_subject_alt_name: {
      const auto list = decoded<GENERAL_NAMES, &GENERAL_NAMES_free>(extension);
      GeneralNames& names = fields.names;
      if (!list || !read_alternative_names(*list, names)) return false;
      if (names.dns.empty() && names.ips.empty() && names.emails.empty() && names.uri_hosts.empty()) note_unhandled();
      return true;
    }
    case NID_name_constraints: {
      const auto value = decoded<NAME_CONSTRAINTS, &NAME_CONSTRAINTS_free>(extension);
      if (!value) return false;
      if (!read_subtrees(value->permittedSubtrees, fields.permitted) || !read_subtrees(value->excludedSubtrees, fields.excluded))
        return false;
      fields.has_name_constraints = true;
      if (fields.permitted.has_other_types || fields.excluded.has_other_types) note_unhandled();
      return sk_GENERAL_SUBTREE_num(value->permittedSubtrees) > 0 || sk_GENERAL_SUBTREE_num(value->excludedSubtrees) > 0;
    }
    case NID_subject_key_identifier: {
      const auto id = decoded<ASN1_OCTET_STRING, &ASN1_OCTET_STRING_free>(extension);
      if (id) fields.subject_key_id = bytes_of(id.get());
      return id && !is_critical;
    }
    case NID_authority_key_identifier: {
      const auto id = decoded<AUTHORITY_KEYID, &AUTHORITY_KEYID_free>(extension);
      if (id && id->keyid != nullptr) fields.authority_key_id = bytes_of(id->keyid);
      return id && !is_critical;
    }
    case NID_certificate_policies: {
      const auto policies = decoded<CERTIFICATEPOLICIES, &CERTIFICATEPOLICIES_free>(extension);
      std::set<std::string_view> seen;
      for (int i = 0; i < sk_POLICYINFO_num(policies.get()); ++i) {
        if (!seen.insert(bytes_of(sk_POLICYINFO_value(policies.get(), i)->policyid)).second) return false;
      }
      return policies != nullptr;
    }
    case NID_policy_constraints:
      fields.has_policy_rules = true;
      return decoded<POLICY_CONSTRAINTS, &POLICY_CONSTRAINTS_free>(extension) != nullptr;
    case NID_policy_mappings: fields.has_policy_rules = true; return decoded<POLICY_MAPPINGS, &free_policy_mappings>(extension) != nullptr;
    case NID_inhibit_any_policy: return decoded<ASN1_INTEGER, &ASN1_INTEGER_free>(extension) != nullptr;
    case NID_crl_distribution_points: return decoded<CRL_DIST_POINTS, &CRL_DIST_POINTS_free>(extension) != nullptr;
    case NID_info_access: return decoded<AUTHORITY_INFO_ACCESS, &AUTHORITY_INFO_ACCESS_free>(extension) && !is_critical;
    default: note_unhandled(); return true;
  }
}

std::string extension_name(X509_EXTENSION* extension) {
  std::array<char, 80> name{};
  OBJ_obj2txt(name.data(), static_cast<int>(name.size()), X509_EXTENSION_get_object(extension), 0);
  return name.data();
}

}  // namespace

base::Result<CertificateFields> decode_fields(const X509& certificate) {
  const auto malformed = [](std::string_view what) { return base::fail(base::Code::invalid, "x509: " + std::string(what)); };
  const long version = X509_get_version(&certificate);
  if (version < X509_VERSION_1 || version > X509_VERSION_3) return malformed("invalid version");
  if (ASN1_STRING_type(X509_get0_serialNumber(&certificate)) == V_ASN1_NEG_INTEGER) return malformed("negative serial number");
  if (!has_valid_strings(X509_get_subject_name(&certificate)) || !has_valid_strings(X509_get_issuer_name(&certificate))) {
    return malformed("invalid string in the subject or issuer name");
  }
  if (ASN1_TIME_check(X509_get0_notBefore(&certificate)) != 1 || ASN1_TIME_check(X509_get0_notAfter(&certificate)) != 1) {
    return malformed("malformed validity");
  }
  if (const std::string_view defect = key_defect(certificate); !defect.empty()) return malformed(defect);

  CertificateFields fields;
  if (version != X509_VERSION_3) return fields;  // earlier versions have no extensions
  std::set<std::string_view> seen;
  for (int i = 0; i < X509_get_ext_count(&certificate); ++i) {
    X509_EXTENSION* const extension = X509_get_ext(&certificate, i);
    if (!seen.insert(bytes_of(X509_EXTENSION_get_object(extension))).second) {
      return malformed("duplicate extension: " + extension_name(extension));
    }
    if (!read_extension(extension, fields)) return malformed("invalid extension: " + extension_name(extension));
  }
  return fields;
}

bool is_signing_key(const EVP_PKEY* key) {
  const int type = key == nullptr ? NID_undef : EVP_PKEY_get_base_id(key);
  if (type != EVP_PKEY_RSA) return type == EVP_PKEY_EC || type == EVP_PKEY_ED25519;
  BIGNUM* exponent = nullptr;
  if (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_E, &exponent) != 1) return false;
  const std::unique_ptr<BIGNUM, Free<&BN_free>> owner(exponent);
  // With the exponent 1, a signature needs no private key.
  return EVP_PKEY_get_bits(key) >= kRsaBitsMin && BN_is_odd(exponent) == 1 && BN_is_one(exponent) == 0 &&
         BN_num_bits(exponent) <= kRsaExponentBitsMax;
}

bool is_domain(std::string_view name) {
  return !name.starts_with('.') && !name.ends_with('.') && name.find("..") == std::string_view::npos &&
         std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace io::real::tls

#include "core/etcd/auth/passwords.h"

#include <crypt.h>
#include <openssl/crypto.h>

#include <array>
#include <memory>

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::size_t kPasswordBytesMax = 72;                     // bcrypt ignores the rest
constexpr std::size_t kSettingSize = sizeof("$2a$10$") - 1 + 22;  // with the salt
constexpr std::size_t kHashSize = kSettingSize + 31;
constexpr std::size_t kMinorIndex = 2;  // the letter of "$2a$"

// libcrypt's work area. The destructor wipes it, because it holds the password and values derived from it.
struct CryptWork {
  CryptWork() = default;
  CryptWork(const CryptWork&) = delete;
  CryptWork& operator=(const CryptWork&) = delete;
  ~CryptWork() { OPENSSL_cleanse(&data, sizeof(data)); }
  crypt_data data{};
};

// Returns an empty string if the setting is invalid. Requires: the setting has "$2b$", and the password has no NUL.
//
// With "$2a$", libcrypt hashes a few non-ASCII passwords differently from etcd, as a countermeasure against an old bug of its own.
std::string bcrypt(std::string_view password, const std::string& setting) {
  ASSERT(setting[kMinorIndex] == 'b');
  const auto work = std::make_unique<CryptWork>();  // 32 KB
  std::string key(password.substr(0, kPasswordBytesMax));
  const char* hash = crypt_r(key.c_str(), setting.c_str(), &work->data);
  OPENSSL_cleanse(key.data(), key.size());
  if (hash == nullptr || hash[0] == '*') return {};
  return hash;
}

bool has_form_of_bcrypt(const std::string& hash) {
  if (hash.size() != kHashSize || hash.substr(0, kMinorIndex) != "$2" || hash[kMinorIndex + 1] != '$') return false;
  const char minor = hash[kMinorIndex];
  return minor == 'a' || minor == 'b' || minor == 'y';
}

}  // namespace

std::string hash_password(std::string_view password, unsigned cost, std::string_view salt) {
  ASSERT(!refused_password(password));
  ASSERT(cost >= kBcryptCostMin && cost <= kBcryptCostMax);
  ASSERT(salt.size() == kPasswordSaltBytes);
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  const char* made =
      crypt_gensalt_rn("$2b$", cost, salt.data(), static_cast<int>(salt.size()), setting.data(), static_cast<int>(setting.size()));
  ASSERT(made != nullptr);
  std::string hash = bcrypt(password, made);
  ASSERT(hash.size() == kHashSize);
  hash[kMinorIndex] = 'a';
  return hash;
}

// The last character of a salt has unused bits, so the salts are not compared.
bool is_password(std::string_view password, const std::string& hash) {
  if (!has_form_of_bcrypt(hash) || password.find('\0') != std::string_view::npos) return false;
  std::string setting = hash.substr(0, kSettingSize);
  setting[kMinorIndex] = 'b';
  const std::string own = bcrypt(password, setting);
  return own.size() == kHashSize && CRYPTO_memcmp(own.data() + kSettingSize, hash.data() + kSettingSize, kHashSize - kSettingSize) == 0;
}

std::optional<ErrorId> refused_password(std::string_view password) {
  if (password.size() > kPasswordBytesMax) return ErrorId::password_too_long;
  if (password.find('\0') != std::string_view::npos) return ErrorId::password_with_nul;
  return std::nullopt;
}

}  // namespace etcd

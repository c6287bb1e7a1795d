// io/real/tls/credentials.h: loads and reloads the certificates, keys, CAs and CRLs for client or peer TLS.
//
// Each handshake checks the files, so a replaced file takes effect for the next connection. A file is read again if it was replaced or
// modified. While a certificate, key or CA file is unreadable, the last good contents stay in use, so a half-written file does not change
// who is admitted. If the CRL is unreadable, handshakes fail, because revocation cannot be checked.
//
// Thread-safe: handshakes run on several threads.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/certificate.h"
#include "io/real/tls/openssl.h"
#include "io/real/tls/settings.h"
#include "io/tls/session.h"

namespace io::real::tls::inline lockstep_internal {

class Credentials final : public io::tls::Trust {
 public:
  using Complaints = io::tls::Complaints;

  explicit Credentials(Settings settings);

  // Checks at startup that all files are readable and match each other.
  base::Status check();

  // These return the context for one handshake.
  base::Result<ContextPtr> for_accepting(Complaints& complaints) { return context(Role::accepting, complaints); }
  base::Result<ContextPtr> for_dialling(Complaints& complaints) { return context(Role::dialling, complaints); }

  base::Result<std::unique_ptr<io::tls::Session>> accept(Complaints& complaints) override;
  base::Result<std::unique_ptr<io::tls::Session>> dial(const std::string& host, Complaints& complaints) override;
  base::Status let_in(const io::tls::Session& session, const std::string& caller) override;

  // Fails if one of the serial numbers is revoked, or if the CRL cannot be read.
  base::Status check_revoked(const std::vector<std::string>& serials);

 private:
  enum class Role : std::uint8_t { accepting, dialling };

  // Identifies some files and their modification times. Empty if one is missing.
  using Stamp = std::vector<std::int64_t>;
  static Stamp stamp_of(const std::vector<std::string>& files);

  struct Shown {                 // presented to the remote side
    std::vector<X509Ptr> chain;  // the leaf first
    KeyPtr key;
  };
  using Authorities = std::vector<X509Ptr>;
  template <typename T>
  struct Kept {
    Stamp stamp;
    std::shared_ptr<const T> value;  // the last good one; null: none yet
  };
  struct Made {
    std::shared_ptr<const Shown> shown;
    std::shared_ptr<const Authorities> authorities;
    ContextPtr context;  // built from `shown` and `authorities`
  };

  static base::Result<Shown> read_shown(const KeyPair& files);
  // Returns the current contents of the files, or the last good ones.
  template <typename T, typename Read>
  static base::Result<std::shared_ptr<const T>> refresh(Kept<T>& kept, const std::vector<std::string>& files, const Read& read,
                                                        std::string_view message, Complaints& complaints);
  base::Result<ContextPtr> context(Role role, Complaints& complaints);
  base::Result<ContextPtr> make(Role role, const Shown* shown, const Authorities* authorities) const;

  const Settings settings_;
  std::mutex mutex_;
  Made accepting_;
  Made dialling_;
  Kept<Shown> own_;
  Kept<Shown> for_dialling_;
  Kept<Authorities> authorities_;
  Stamp revoked_stamp_;
  std::set<std::string> revoked_;  // serial numbers
};

}  // namespace io::real::tls

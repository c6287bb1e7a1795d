// core/etcd/auth/secret.h: a password that is wiped from memory when it is destroyed.
#pragma once

#include <openssl/crypto.h>

#include <string>
#include <string_view>

namespace etcd::inline lockstep_internal {

class Secret {
 public:
  Secret() = default;
  // Wipes `from` and leaves it empty.
  explicit Secret(std::string& from) : text_(from) { wipe(from); }
  Secret(const Secret&) = default;
  Secret& operator=(const Secret& other) {
    if (this == &other) return *this;
    wipe(text_);
    text_ = other.text_;
    return *this;
  }
  ~Secret() { wipe(text_); }

  std::string_view text() const { return text_; }

 private:
  static void wipe(std::string& text) {
    OPENSSL_cleanse(text.data(), text.size());
    text.clear();
  }

  std::string text_;
};

}  // namespace etcd

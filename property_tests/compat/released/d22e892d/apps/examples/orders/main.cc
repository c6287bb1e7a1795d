// ordersd: one member of the order service.
#include <curl/curl.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "apps/examples/orders/orders.h"

namespace {

struct Options {
  std::string payment_url;
  std::string payment_key;
  lockstep::JwtOptions jwt;
};

std::size_t ignore_body(char* /*bytes*/, std::size_t size, std::size_t count, void* /*user*/) { return size * count; }

lockstep::Result<long> post(const Options& options, const std::string& idempotency_key, const std::string& form) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(), curl_easy_cleanup);
  const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(
      curl_slist_append(nullptr, ("Idempotency-Key: " + idempotency_key).c_str()), curl_slist_free_all);
  curl_easy_setopt(curl.get(), CURLOPT_URL, options.payment_url.c_str());
  curl_easy_setopt(curl.get(), CURLOPT_USERNAME, options.payment_key.c_str());
  curl_easy_setopt(curl.get(), CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl.get(), CURLOPT_POSTFIELDS, form.c_str());
  curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, ignore_body);
  curl_easy_setopt(curl.get(), CURLOPT_TIMEOUT, 20L);
  curl_easy_setopt(curl.get(), CURLOPT_NOSIGNAL, 1L);
  if (const CURLcode code = curl_easy_perform(curl.get()); code != CURLE_OK) {
    return lockstep::Error{lockstep::Code::unavailable, curl_easy_strerror(code)};
  }
  long status = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
  return status;
}

}  // namespace

int main(int argc, char** argv) {
  curl_global_init(CURL_GLOBAL_DEFAULT);
  Options options;
  lockstep::Flags flags;
  flags.add("payment-url", options.payment_url, "URL to which the leader posts each charge").required();
  flags.add("payment-key", options.payment_key, "API key for the payment service").secret();
  flags.add("jwt-key-file", options.jwt.key_file, "file with the key that verifies the clients' tokens").required();
  flags.add("jwt-sign-method", options.jwt.sign_method, "algorithm of the clients' tokens, such as RS256 or HS256");
  return lockstep::serve(argc, argv, flags, [&options] {
    return std::make_unique<shop::Orders>(lockstep::jwt_authenticator(options.jwt), std::bind_front(post, options));
  });
}

#include "apps/lib/hosting/settings/urls.h"

#include <arpa/inet.h>

#include <algorithm>
#include <string>
#include <utility>

#include "apps/lib/hosting/settings/values.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {

using base::Code;

namespace {

constexpr std::string_view kUrlBlanks = " \t\n\v\f\r";

}  // namespace

base::Result<base::Url> read_url(std::string_view text) {
  std::string url(base::trimmed(text));
  if (url.find_first_of(kUrlBlanks) != std::string::npos) return base::fail(Code::invalid, "URL contains white space: " + url);
  const std::size_t scheme_end = std::min(url.find("://"), url.size());
  for (std::size_t i = 0; i < scheme_end; ++i) {
    if (url[i] >= 'A' && url[i] <= 'Z') url[i] = static_cast<char>(url[i] - 'A' + 'a');
  }
  return base::parse_url(url);
}

base::Result<std::vector<base::Url>> read_urls(std::string_view text) {
  std::vector<base::Url> urls;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    base::Result<base::Url> url = read_url(text.substr(begin, end - begin));
    if (!url) return base::fail(url.error());
    urls.push_back(std::move(*url));
    begin = end + 1;
  }
  std::sort(urls.begin(), urls.end(), [](const base::Url& left, const base::Url& right) { return left.text < right.text; });
  urls.erase(std::unique(urls.begin(), urls.end(), [](const base::Url& left, const base::Url& right) { return left.text == right.text; }),
             urls.end());
  return urls;
}

bool is_ip_address(std::string_view host) {
  const std::string text(host);
  unsigned char bytes[sizeof(in6_addr)];
  return ::inet_pton(AF_INET, text.c_str(), bytes) == 1 || ::inet_pton(AF_INET6, text.c_str(), bytes) == 1;
}

base::Result<io::Address> listen_address(const base::Url& url, io::Security security) {
  if (url.scheme != "https" && url.scheme != "unixs") security = io::Security::none;
  if (url.scheme.starts_with("unix")) {
    constexpr std::size_t kPathBytesMax = 107;
    if (url.host.empty() || url.host.ends_with('/'))
      return base::fail(Code::invalid, "URL has no file name for the unix socket: " + url.text);
    // With a slash it cannot be taken for the name of a host.
    std::string path = (url.host.find('/') == std::string::npos ? "./" : "") + url.host;
    if (path.size() > kPathBytesMax) return base::fail(Code::invalid, "the path of a unix socket must not exceed 107 bytes: " + url.text);
    return io::Address{std::move(path), 0, security};
  }
  // A name could mean another address tomorrow; localhost always means the same.
  if (url.host == "localhost") return io::Address{"127.0.0.1", url.port, security};
  if (!is_ip_address(url.host)) {
    return base::fail(Code::invalid, "expected IP in URL for binding (" + url.text + ")");
  }
  return io::Address{url.host, url.port, security};
}

}  // namespace hosting

// apps/lib/hosting/settings/urls.h: what the URLs of flags mean to a listener (behaviour reference §11.5).
#pragma once

#include <string_view>
#include <vector>

#include "core/base/url.h"
#include "io/network.h"

namespace hosting::inline lockstep_internal {

// Parses a URL as etcd does: white space around it is ignored, and `HTTP://` means `http://`.
base::Result<base::Url> read_url(std::string_view text);
// Separated by commas; sorted by text, and none twice.
base::Result<std::vector<base::Url>> read_urls(std::string_view text);

// Where a listener for this URL binds: the host has to be an IP address or localhost. `https` and `unixs` ask for `security`.
base::Result<io::Address> listen_address(const base::Url& url, io::Security security);
bool is_ip_address(std::string_view host);

}  // namespace hosting

#include "core/node/config.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/url.h"
#include "core/base/utf8.h"

namespace node::inline lockstep_internal {

namespace {

base::Status invalid(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

constexpr base::Duration kElectionTimeoutMax = std::chrono::milliseconds(50000);

std::string milliseconds_text(base::Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count()) + "ms";
}

// The error messages are etcd's (embed/config.go).
base::Status validate_timing(const Config& config) {
  const std::string heartbeat = milliseconds_text(config.heartbeat_interval);
  const std::string election = milliseconds_text(config.election_timeout);
  if (config.heartbeat_interval <= base::Duration::zero()) return invalid("--heartbeat-interval must be >0 (set to " + heartbeat + ")");
  if (config.election_timeout <= base::Duration::zero()) return invalid("--election-timeout must be >0 (set to " + election + ")");
  if (config.election_timeout < 5 * config.heartbeat_interval) {
    return invalid("--election-timeout[" + election + "] should be at least as 5 times as --heartbeat-interval[" + heartbeat + "]");
  }
  if (config.election_timeout > kElectionTimeoutMax) {
    return invalid("--election-timeout[" + election + "] is too long, and should be set less than " +
                   milliseconds_text(kElectionTimeoutMax));
  }
  return {};
}

// A request is one entry of the log, and travels between members in one message.
base::Status validate_request_size(const Config& config, const Tuning& tuning) {
  constexpr std::uint64_t kMessageOverheadBytes = 64U << 10U;
  const std::uint64_t message_bytes_max = tuning.peer.message_bytes_max;
  const std::uint64_t request_bytes_max = message_bytes_max - std::min(message_bytes_max, kMessageOverheadBytes);
  if (config.max_request_bytes == 0) return invalid("--max-request-bytes must be >0 (set to 0)");
  if (config.max_request_bytes <= request_bytes_max) return {};
  return invalid(base::format("--max-request-bytes {} exceeds the message size limit between members; set it to at most {}",
                              config.max_request_bytes, request_bytes_max));
}

// Names and URLs enter the log as protobuf strings, which no member can parse unless they are UTF-8.
base::Status validate_texts(const Config& config) {
  std::vector<std::pair<std::string_view, std::string_view>> texts = {{"--name", config.name}};
  for (const std::string& url : config.advertise_client_urls) texts.emplace_back("--advertise-client-urls", url);
  for (const std::string& url : config.initial_advertise_peer_urls) texts.emplace_back("--initial-advertise-peer-urls", url);
  for (const InitialMember& member : config.initial_cluster) {
    texts.emplace_back("--initial-cluster", member.name);
    for (const std::string& url : member.peer_urls) texts.emplace_back("--initial-cluster", url);
  }
  for (const auto& [flag, text] : texts) {
    if (!base::is_utf8(text))
      return invalid(std::string(flag) + " is not valid UTF-8: \"" + base::to_valid_utf8(text) + "\"; write it in UTF-8");
  }
  return {};
}

const InitialMember* find_self(const Config& config) {
  const auto found =
      std::ranges::find_if(config.initial_cluster, [&config](const InitialMember& member) { return member.name == config.name; });
  return found == config.initial_cluster.end() ? nullptr : &*found;
}

}  // namespace

base::Result<io::Address> peer_address(const std::string& url) {
  const base::Result<base::Url> parsed = base::parse_url(url);
  if (!parsed) return base::fail(parsed.error());
  if (parsed->scheme != "http" && parsed->scheme != "https") {
    return base::fail(base::Code::invalid, "a peer URL must use http or https: " + url);
  }
  return io::Address{parsed->host, parsed->port, parsed->scheme == "https" ? io::Security::members : io::Security::none};
}

base::Status validate_bootstrap(const Config& config) {
  if (base::Status texts = validate_texts(config); !texts) return texts;  // discovery may have replaced the initial cluster
  std::set<std::string> urls;
  for (const InitialMember& member : config.initial_cluster) {
    for (const std::string& url : member.peer_urls) {
      if (!urls.insert(url).second) return invalid("--initial-cluster names the URL " + url + " twice");
      if (const auto address = peer_address(url); !address && config.initial_cluster.size() > 1) return base::fail(address.error());
    }
  }
  if (find_self(config) == nullptr) return invalid("couldn't find local name \"" + config.name + "\" in the initial cluster configuration");
  if (config.initial_cluster.size() > 1 && config.listen_peer.empty()) {
    return invalid("--listen-peer-urls must name at least one URL: --initial-cluster names other members");
  }
  return {};
}

const std::vector<std::string>& own_peer_urls(const Config& config) {
  const InitialMember* const self = find_self(config);
  ASSERT(self != nullptr);
  return self->peer_urls;
}

base::Status validate(const Config& config, const Tuning& tuning) {
  if (config.name.empty()) return invalid("--name must not be empty");
  if (base::Status texts = validate_texts(config); !texts) return texts;
  if (base::Status size = validate_request_size(config, tuning); !size) return size;
  return validate_timing(config);
}

}  // namespace node

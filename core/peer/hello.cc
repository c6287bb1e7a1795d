#include "core/peer/hello.h"

#include <algorithm>
#include <variant>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/number.h"
#include "core/base/overloaded.h"
#include "core/base/text.h"
#include "io/address.h"

namespace peer::inline lockstep_internal {

namespace {

constexpr std::string_view kVersionName = "lockstep-peer-version";
constexpr std::string_view kClusterName = "lockstep-cluster-id";
constexpr std::string_view kFromName = "lockstep-from";
constexpr std::string_view kToName = "lockstep-to";
constexpr std::string_view kAddressesName = "lockstep-addresses";
constexpr std::string_view kProcessName = "lockstep-process";
constexpr std::string_view kReverseName = "lockstep-reverse";
constexpr std::string_view kSeenName = "lockstep-seen";

// As base::hex() writes it, and in no other way.
std::optional<std::uint64_t> parse_hex(std::string_view text) {
  const std::optional<std::uint64_t> value = base::parse_number<std::uint64_t>(text, 16);
  return value && base::hex(*value) == text ? value : std::nullopt;
}

// Before an address of TLS.
constexpr std::string_view kSecure = "https://";

std::string text_of(const io::Address& address) { return address.security == io::Security::none ? io::to_text(address) : io::to_url(address); }

std::string text_of(const std::vector<io::Address>& addresses) {
  std::string text;
  for (std::size_t i = 0; i < std::min(addresses.size(), kHelloAddressesMax); ++i) text += (i == 0 ? "" : ",") + text_of(addresses[i]);
  return text;
}

base::Result<io::Address> parse_address(std::string_view text) {
  const bool is_secure = text.starts_with(kSecure);
  base::Result<io::Address> address = io::parse_address(text.substr(is_secure ? kSecure.size() : 0));
  if (address && is_secure) address->security = io::Security::members;
  return address;
}

std::vector<io::Address> parse_addresses(std::string_view text) {
  std::vector<io::Address> addresses;
  for (const std::string_view part : base::split(text, ',')) {
    if (addresses.size() == kHelloAddressesMax) break;
    if (base::Result<io::Address> address = parse_address(part)) addresses.push_back(std::move(*address));
  }
  return addresses;
}

std::string_view text_of(Reverse reverse) {
  switch (reverse) {
    case Reverse::unknown: return {};
    case Reverse::offered: return "offered";
    case Reverse::used: return "used";
  }
  ASSERT(false && "a value outside the enumeration");
  return {};
}

Reverse parse_reverse(std::string_view text) {
  for (const Reverse known : {Reverse::offered, Reverse::used}) {
    if (text == text_of(known)) return known;
  }
  return Reverse::unknown;
}

// It depends on the IDs, so that corrupted metadata says neither yes nor no.
std::uint64_t seen_value(const Hello& hello, bool has_seen) { return base::mix64(hello.salt(Lane::control), has_seen ? 1 : 0); }

// `find` gives the value of a name.
template <typename Find>
base::Result<Hello> read_hello(const Find& find) {
  const auto number = [&](std::string_view name) {
    const std::optional<std::string_view> text = find(name);
    return text ? parse_hex(*text) : std::nullopt;
  };
  const std::optional<std::uint64_t> version = number(kVersionName);
  // Another version may say who it is in another way.
  if (version && *version != kProtocolVersion) return Hello{*version, {}, {}, {}};
  const std::optional<std::uint64_t> cluster = number(kClusterName);
  const std::optional<std::uint64_t> from = number(kFromName);
  const std::optional<std::uint64_t> to = number(kToName);
  if (!version || !cluster || !from || !to) {
    return base::fail(base::Code::invalid, "the peer request has missing or invalid metadata (sender, receiver or cluster ID)");
  }
  Hello hello{*version,
              base::ClusterId(*cluster),
              base::MemberId(*from),
              base::MemberId(*to),
              parse_addresses(find(kAddressesName).value_or("")),
              number(kProcessName).value_or(0),
              parse_reverse(find(kReverseName).value_or(""))};
  for (const bool has_seen : {false, true}) {
    if (number(kSeenName) == seen_value(hello, has_seen)) hello.has_seen = has_seen;
  }
  return hello;
}

}  // namespace

std::string_view to_text(Lane lane) {
  switch (lane) {
    case Lane::control: return "control";
    case Lane::appends: return "appends";
    case Lane::snapshots: return "snapshots";
  }
  ASSERT(false && "a lane outside the enumeration");
  return {};
}

std::string_view path_of(Lane lane) {
  switch (lane) {
    case Lane::control: return "/lockstep.peer.Peer/Control";
    case Lane::appends: return "/lockstep.peer.Peer/Appends";
    case Lane::snapshots: return "/lockstep.peer.Peer/Snapshots";
  }
  ASSERT(false && "a lane outside the enumeration");
  return {};
}

Lane lane_of(const raft::Message& message) {
  return std::visit(base::Overloaded{[](const raft::Append&) { return Lane::appends; },
                                     [](const raft::ForwardedProposal&) { return Lane::appends; },
                                     [](const raft::Snapshot&) { return Lane::snapshots; },
                                     [](const auto&) { return Lane::control; }},
                    message);
}

std::uint64_t Hello::salt(Lane lane) const {
  std::uint64_t salt = base::mix64(version, static_cast<std::uint64_t>(lane));
  salt = base::mix64(salt, cluster.value());
  salt = base::mix64(salt, from.value());
  return base::mix64(salt, to.value());
}

std::vector<std::pair<std::string, std::string>> metadata_of(const Hello& hello) {
  std::vector<std::pair<std::string, std::string>> metadata = {{std::string(kVersionName), base::hex(hello.version)},
                                                               {std::string(kClusterName), base::to_text(hello.cluster)},
                                                               {std::string(kFromName), base::to_text(hello.from)},
                                                               {std::string(kToName), base::to_text(hello.to)}};
  if (!hello.addresses.empty()) metadata.emplace_back(kAddressesName, text_of(hello.addresses));
  if (hello.process != 0) metadata.emplace_back(kProcessName, base::hex(hello.process));
  if (hello.reverse != Reverse::unknown) metadata.emplace_back(kReverseName, text_of(hello.reverse));
  if (hello.has_seen) metadata.emplace_back(kSeenName, base::hex(seen_value(hello, *hello.has_seen)));
  return metadata;
}

base::Result<Hello> read_hello(const rpc::CallContext& call) {
  return read_hello([&](std::string_view name) { return call.metadata(name); });
}
base::Result<Hello> read_hello(const rpc::Metadata& metadata) {
  return read_hello([&](std::string_view name) { return metadata.find(name); });
}

std::optional<std::string> refusal(const Hello& hello, const Identity& identity, bool is_member) {
  if (hello.version != kProtocolVersion) {
    return "peer protocol version " + std::to_string(hello.version) + " is not supported; this member uses version " +
           std::to_string(kProtocolVersion);
  }
  if (hello.cluster != identity.cluster) {
    return "cluster ID mismatch: this member belongs to " + base::to_text(identity.cluster) + ", the caller to " +
           base::to_text(hello.cluster);
  }
  if (hello.to != identity.self) return "this is member " + base::to_text(identity.self) + ", not member " + base::to_text(hello.to);
  if (hello.from == identity.self) return "the caller has this member's own ID " + base::to_text(identity.self);
  if (!is_member) return "member " + base::to_text(hello.from) + " is not a known member of the cluster";
  return std::nullopt;
}

}  // namespace peer

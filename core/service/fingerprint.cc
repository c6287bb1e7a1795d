#include "core/service/fingerprint.h"

#include <array>
#include <string>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/service/canonical_any.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::uint32_t kResizedBit = 1;
constexpr std::uint64_t kPayloadHashBits = 0xffff'ffff'0000'0000U;

constexpr std::array<std::uint32_t, 256> kByteWeights = [] {
  std::array<std::uint32_t, 256> weights{};
  for (std::size_t byte = 0; byte < weights.size(); ++byte) weights[byte] = static_cast<std::uint32_t>(base::mix64(0, byte));
  return weights;
}();

std::uint64_t payload_hash(std::string_view method, std::string_view payload) { return base::hash64(payload, base::hash64(method)); }

}  // namespace

std::uint32_t fingerprint_of(std::string_view method, std::string_view request, std::size_t payload_size) {
  auto sum = static_cast<std::uint32_t>(base::hash64(method));
  for (const char byte : request) sum += kByteWeights[static_cast<std::uint8_t>(byte)];
  return (sum << 1U) | (payload_size != request.size() ? kResizedBit : 0U);
}

std::uint32_t exact_fingerprint_of(std::string_view method, std::string_view request) {
  return static_cast<std::uint32_t>(base::hash64(request, base::hash64(method))) | kResizedBit;
}

void add_fields_hash(Command& command, const google::protobuf::Message& prototype, std::string_view payload) {
  ASSERT(command.fingerprint.has_value());
  const std::string canonical = with_canonical_any(prototype, payload);
  if (canonical == payload) return;
  command.fields_hash = static_cast<std::uint32_t>(payload_hash(command.name, canonical) >> 32U);
  // A retry may reach a member that lacks the type. Only the fingerprints are equal then.
  *command.fingerprint |= kResizedBit;
}

std::uint64_t request_hash(const Command& command) {
  const std::uint64_t hash = command.fields_hash ? std::uint64_t{*command.fields_hash} << 32U : payload_hash(command.name, command.payload);
  return command.fingerprint ? (hash & kPayloadHashBits) | *command.fingerprint : hash;
}

// Either call may lack a fingerprint, if its member had not reached the feature level. The result changes no state, only the response.
bool is_same_request(const Command& command, std::uint64_t stored_hash) {
  if ((request_hash(command) & kPayloadHashBits) == (stored_hash & kPayloadHashBits)) return true;
  // The first attempt may have had the same payload without a fields hash.
  if (command.fields_hash && (payload_hash(command.name, command.payload) & kPayloadHashBits) == (stored_hash & kPayloadHashBits))
    return true;
  if (!command.fingerprint) return false;
  const auto stored = static_cast<std::uint32_t>(stored_hash);
  const bool was_resized = ((stored | *command.fingerprint) & kResizedBit) != 0;
  return was_resized && (stored | kResizedBit) == (*command.fingerprint | kResizedBit);
}

}  // namespace service

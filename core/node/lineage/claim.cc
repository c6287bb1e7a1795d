#include "core/node/lineage/claim.h"

#include <array>
#include <optional>

#include "core/base/hash.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::uint64_t kClaimIsNew = 1;
constexpr std::uint64_t kClaimKnowsOther = 2;

std::string claimant(const LineageClaim& claim) {
  return claim.member == base::MemberId::none ? "a member that is starting" : "member " + to_text(claim.member);
}

// The reasons that apply while one of the two has no lineage.
std::optional<std::string> new_member_mismatch(const LineageClaim& member, const LineageClaim& other) {
  if (!member.is_new) return std::nullopt;
  if (other.knows_other) {
    return claimant(member) + " has a restored or empty data directory, but " + claimant(other) +
           " belongs to a history in which it has run before. Restore the same backup on all members, or remove it from the cluster, move "
           "its data directory away and add it again";
  }
  // An empty member may join a history of any origin, because it gets a snapshot. A restored one would keep its own data.
  const bool is_restored = member.origin > kEmptyOrigin;
  if (is_restored && other.origin != 0 && other.origin != member.origin) {
    return claimant(member) + " was restored from a backup, but " + claimant(other) +
           " began with other data. Restore the same backup on all members, with the same release of the tool";
  }
  return std::nullopt;
}

}  // namespace

std::string encode_claim(const LineageClaim& claim) {
  const std::uint64_t flags = (claim.is_new ? kClaimIsNew : 0) | (claim.knows_other ? kClaimKnowsOther : 0);
  const std::string fields =
      to_text(claim.member) + "-" + base::hex(claim.id) + "-" + base::hex(claim.origin) + "-" + base::hex(flags) + "-";
  return fields + base::hex(base::hash64(fields));
}

std::optional<LineageClaim> decode_claim(std::string_view text) {
  std::string_view fields = text.substr(0, text.rfind('-') + 1);
  if (text.substr(fields.size()) != base::hex(base::hash64(fields))) return std::nullopt;
  // A later release may append fields, and set further flags.
  std::array<std::uint64_t, 4> numbers = {};
  for (std::uint64_t& number : numbers) {
    const std::size_t end = fields.find('-');
    if (end == std::string_view::npos) return std::nullopt;
    const std::optional<std::uint64_t> parsed = base::parse_number<std::uint64_t>(fields.substr(0, end), 16);
    if (!parsed) return std::nullopt;
    number = *parsed;
    fields.remove_prefix(end + 1);
  }
  return LineageClaim{base::MemberId(numbers[0]), numbers[1], numbers[2], (numbers[3] & kClaimIsNew) != 0,
                      (numbers[3] & kClaimKnowsOther) != 0};
}

std::optional<std::string> lineage_mismatch(const LineageClaim& first, const LineageClaim& second) {
  const std::string prefix = "lineage mismatch: ";
  if (first.id != 0 && second.id != 0) {
    if (first.id == second.id) return std::nullopt;
    return prefix + claimant(first) + " has lineage " + base::hex(first.id) + ", and " + claimant(second) + " has " + base::hex(second.id) +
           ". They belong to different histories with the same IDs; stop the one that is obsolete";
  }
  if (const auto why = new_member_mismatch(first, second)) return prefix + *why;
  if (const auto why = new_member_mismatch(second, first)) return prefix + *why;
  return std::nullopt;
}

}  // namespace node

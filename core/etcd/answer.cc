#include "core/etcd/answer.h"

#include <array>

#include "core/base/proto_wire.h"

namespace etcd::inline lockstep_internal {

namespace {
// Field numbers of etcdserverpb.ResponseHeader, and of the header in every response.
constexpr std::uint32_t kHeader = 1;
constexpr std::uint32_t kClusterId = 1;
constexpr std::uint32_t kMemberId = 2;
constexpr std::uint32_t kRevision = 3;
constexpr std::uint32_t kRaftTerm = 4;
}  // namespace

void append_header(std::string& out, const Header& header) {
  std::array<char, 2 + 4 * (1 + base::kVarintBytesMax)> bytes{static_cast<char>(base::wire::tag(kHeader, base::wire::kBytes))};
  char* end = bytes.data() + 2;
  const auto put = [&end](std::uint32_t field, std::uint64_t value) {
    if (value != 0) end = base::put_varint(base::put_varint(end, base::wire::tag(field, base::wire::kVarint)), value);
  };
  put(kClusterId, header.cluster.value());
  put(kMemberId, header.member.value());
  put(kRevision, header.revision.value());
  put(kRaftTerm, header.term.value());
  bytes[1] = static_cast<char>(end - bytes.data() - 2);
  out.append(bytes.data(), static_cast<std::size_t>(end - bytes.data()));
}

}  // namespace etcd

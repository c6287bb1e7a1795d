#include "core/etcd/answer.h"

#include "core/base/proto_wire.h"

namespace etcd {

namespace {
// Field numbers of etcdserverpb.ResponseHeader, and of the header in every response.
constexpr std::uint32_t kHeader = 1;
constexpr std::uint32_t kClusterId = 1;
constexpr std::uint32_t kMemberId = 2;
constexpr std::uint32_t kRevision = 3;
constexpr std::uint32_t kRaftTerm = 4;
}  // namespace

void append_header(std::string& out, const Header& header) {
  std::string fields;  // at most 44 bytes
  base::wire::append_int64(fields, kClusterId, static_cast<std::int64_t>(header.cluster.value()));
  base::wire::append_int64(fields, kMemberId, static_cast<std::int64_t>(header.member.value()));
  base::wire::append_int64(fields, kRevision, to_signed(header.revision));
  base::wire::append_int64(fields, kRaftTerm, static_cast<std::int64_t>(header.term.value()));
  base::wire::append_message(out, kHeader, fields);
}

}  // namespace etcd

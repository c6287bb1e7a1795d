// core/etcd/validation.h: what is refused by looking at the request alone, in etcd's order
// (behaviour reference §2.2, §2.3). nullopt: nothing to object.
#pragma once

#include <optional>
#include <string_view>

#include "core/api/kv.pb.h"
#include "core/base/utf8.h"
#include "core/etcd/errors.h"

namespace etcd::inline lockstep_internal {

std::optional<ErrorId> validate(const etcdserverpb::RangeRequest& request);
std::optional<ErrorId> validate(const etcdserverpb::PutRequest& request);
std::optional<ErrorId> validate(const etcdserverpb::DeleteRangeRequest& request);

using base::is_utf8;

}  // namespace etcd

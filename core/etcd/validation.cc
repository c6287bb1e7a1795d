#include "core/etcd/validation.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::PutRequest;
using etcdserverpb::RangeRequest;

std::optional<ErrorId> validate(const RangeRequest& request) {
  if (request.key().empty()) return ErrorId::empty_key;
  // An enum field holds whatever number the client sent.
  if (!RangeRequest::SortOrder_IsValid(request.sort_order())) return ErrorId::invalid_sort_option;
  if (!RangeRequest::SortTarget_IsValid(request.sort_target())) return ErrorId::invalid_sort_option;
  return std::nullopt;
}

std::optional<ErrorId> validate(const PutRequest& request) {
  if (request.key().empty()) return ErrorId::empty_key;
  if (request.ignore_value() && !request.value().empty()) return ErrorId::value_provided;
  if (request.ignore_lease() && request.lease() != 0) return ErrorId::lease_provided;
  return std::nullopt;
}

std::optional<ErrorId> validate(const DeleteRangeRequest& request) {
  if (request.key().empty()) return ErrorId::empty_key;
  return std::nullopt;
}

}  // namespace etcd

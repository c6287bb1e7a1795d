// core/service/fingerprint.h: tells the retry of a write from another request with the same sequence number.
//
// The log holds a request as the member that received it has serialized it again, without the fields that its build does not know. Equal
// requests therefore have equal payloads, however the client has encoded them, but only if the two members have the same .proto file.
//
// So from feature level 12 on, a command also has a *fingerprint* of the bytes that the client sent, which depends on no .proto file. It
// ignores the order of those bytes, because a client that serializes a request again may write its maps in another order. That makes it
// weaker than the payload's hash, so it counts only if one of the two members has changed the request's size.
//
// The payload has the value of each Any as the client has encoded it, because the handler may need those bytes. So from feature level 21 on,
// a command whose Any is not canonical (canonical_any.h) also has a *fields hash*, which is the hash that the canonical payload would have.
// The member that receives the request computes it, because the members that apply the command may know other types.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <google/protobuf/message.h>

#include "core/service/command.h"

namespace service::inline lockstep_internal {

// `request` is what the client sent, and `payload_size` what this member makes of it.
std::uint32_t fingerprint_of(std::string_view method, std::string_view request, std::size_t payload_size);

// Returns the fingerprint of a call with an idempotency key. Clients reuse keys far more often than sequence numbers, so the order of the
// bytes counts.
std::uint32_t exact_fingerprint_of(std::string_view method, std::string_view request);

// Sets the command's fields hash, if it needs one. Requires: it has a fingerprint, and `payload` is a message of the prototype's type.
void add_fields_hash(Command& command, const google::protobuf::Message& prototype, std::string_view payload);

// What a session stores of a call: the hash of its method and payload. A fingerprint replaces the lower half, and a fields hash the upper.
std::uint64_t request_hash(const Command& command);

// Whether the command repeats the call that had this request_hash().
bool is_same_request(const Command& command, std::uint64_t stored_hash);

}  // namespace service

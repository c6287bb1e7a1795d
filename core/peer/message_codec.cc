#include "core/peer/message_codec.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <array>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/overloaded.h"
#include "core/base/varint.h"
#include "core/peer/peer.pb.h"

namespace peer::inline lockstep_internal {

namespace {

namespace wire = ::lockstep::peer;
using google::protobuf::io::CodedOutputStream;
using google::protobuf::internal::WireFormatLite;

// Terms and indices go no further, so that nobody who counts on from them leaves 64 bits.
constexpr std::uint64_t kOrdinalMax = std::uint64_t{1} << 62U;

// --- encoding -------------------------------------------------------------------------------------

void put_tag(int field, WireFormatLite::WireType type, std::string& out) { base::append_varint(out, WireFormatLite::MakeTag(field, type)); }

// The fields of an entry and of an item, which differ in their numbers; a field of no value is left out (proto3).
struct Payload {
  std::uint64_t term_step = 0;  // of entries
  base::EntryKind kind;
  const std::string* data;  // null means no bytes
};
struct PayloadFields {
  int term_step;
  int kind;
  int data;
};
constexpr PayloadFields kEntryFields = {wire::Entry::kTermStepFieldNumber, wire::Entry::kKindFieldNumber, wire::Entry::kDataFieldNumber};
constexpr PayloadFields kItemFields = {0, wire::ProposalItem::kKindFieldNumber, wire::ProposalItem::kDataFieldNumber};

// Tags of the fields above take one byte each, and so do kinds.
static_assert(wire::Entry::kDataFieldNumber < 16);
static_assert(wire::ProposalItem::kDataFieldNumber < 16);

std::size_t data_size(const Payload& payload) { return payload.data == nullptr ? 0 : payload.data->size(); }

std::size_t size_of(const Payload& payload) {
  std::size_t size = 0;
  if (payload.term_step != 0) size += 1 + CodedOutputStream::VarintSize64(payload.term_step);
  if (payload.kind != base::EntryKind::empty) size += 2;
  if (const std::size_t data = data_size(payload); data > 0) size += 1 + CodedOutputStream::VarintSize64(data) + data;
  return size;
}

// Appends one element of a repeated field. Its four numbers are collected first, because each append has a cost.
void put(int repeated_field, const Payload& payload, const PayloadFields& fields, std::string& out) {
  std::array<char, 4 * (1 + base::kVarintBytesMax)> head{};
  char* end = head.data();
  const auto put_number = [&end](int field, WireFormatLite::WireType type, std::uint64_t number) {
    end = base::put_varint(base::put_varint(end, WireFormatLite::MakeTag(field, type)), number);
  };
  const std::size_t data = data_size(payload);
  put_number(repeated_field, WireFormatLite::WIRETYPE_LENGTH_DELIMITED, size_of(payload));
  if (payload.term_step != 0) put_number(fields.term_step, WireFormatLite::WIRETYPE_VARINT, payload.term_step);
  if (payload.kind != base::EntryKind::empty) put_number(fields.kind, WireFormatLite::WIRETYPE_VARINT, static_cast<std::uint64_t>(payload.kind));
  if (data > 0) put_number(fields.data, WireFormatLite::WIRETYPE_LENGTH_DELIMITED, data);
  out.append(std::string_view(head.data(), end));
  if (data > 0) out.append(*payload.data);
}

// A message of the alternatives: `head`, and behind it the elements of its repeated field. To protobuf the two are one.
template <typename Elements, typename PayloadOf>
void put_with(int alternative, const google::protobuf::MessageLite& head, int repeated_field, const Elements& elements,
              const PayloadFields& fields, PayloadOf payload_of, std::string& out) {
  ASSERT(repeated_field < 16);
  std::size_t size = head.ByteSizeLong();
  for (std::size_t i = 0; i < elements.size(); ++i) {
    const std::size_t element = size_of(payload_of(i));
    size += 1 + CodedOutputStream::VarintSize64(element) + element;
  }
  put_tag(alternative, WireFormatLite::WIRETYPE_LENGTH_DELIMITED, out);
  base::append_varint(out, size);
  out.reserve(out.size() + size);
  const std::size_t begin = out.size();
  static_cast<void>(head.AppendToString(&out));
  for (std::size_t i = 0; i < elements.size(); ++i) put(repeated_field, payload_of(i), fields, out);
  ASSERT(out.size() - begin == size);
}

void set_id(base::EntryId id, wire::EntryId& out) {
  out.set_term(id.term.value());
  out.set_index(id.index.value());
}

void encode_append(const raft::Append& append, std::string& out) {
  wire::Append head;
  head.set_term(append.term.value());
  if (append.previous != base::EntryId{}) set_id(append.previous, *head.mutable_previous());
  head.set_committed(append.committed.value());
  head.set_is_news_only(append.is_news_only);
  const auto payload_of = [&](std::size_t i) {
    const base::Entry& entry = append.entries[i];
    const base::EntryId before = i == 0 ? append.previous : append.entries[i - 1].id;
    ASSERT(entry.id.index == before.index.next());
    ASSERT(entry.id.term >= before.term);
    return Payload{entry.id.term.since(before.term), entry.kind, entry.data.get()};
  };
  put_with(wire::Message::kAppendFieldNumber, head, wire::Append::kEntriesFieldNumber, append.entries, kEntryFields, payload_of, out);
}

void encode_proposal(const raft::ForwardedProposal& proposal, std::string& out) {
  wire::ForwardedProposal head;
  head.set_term(proposal.term.value());
  const auto payload_of = [&](std::size_t i) { return Payload{0, proposal.items[i].kind, proposal.items[i].data.get()}; };
  put_with(wire::Message::kForwardedProposalFieldNumber, head, wire::ForwardedProposal::kItemsFieldNumber, proposal.items, kItemFields,
           payload_of, out);
}

// The small ones, which carry no bytes of the state machine's.
void fill(const raft::VoteRequest& from, wire::Message& out) {
  wire::VoteRequest& to = *out.mutable_vote_request();
  to.set_term(from.term.value());
  to.set_is_pre_vote(from.is_pre_vote);
  to.set_is_transfer(from.is_transfer);
  if (from.last != base::EntryId{}) set_id(from.last, *to.mutable_last());
}
void fill(const raft::VoteReply& from, wire::Message& out) {
  wire::VoteReply& to = *out.mutable_vote_reply();
  to.set_term(from.term.value());
  to.set_is_pre_vote(from.is_pre_vote);
  to.set_is_granted(from.is_granted);
}
void fill(const raft::Snapshot& from, wire::Message& out) {
  wire::Snapshot& to = *out.mutable_snapshot();
  to.set_term(from.term.value());
  set_id(from.last, *to.mutable_last());
  to.set_configuration(raft::encode(from.configuration));
}
void fill(const raft::AppendReply& from, wire::Message& out) {
  wire::AppendReply& to = *out.mutable_append_reply();
  to.set_term(from.term.value());
  to.set_is_accepted(from.is_accepted);
  to.set_index(from.index.value());
  if (from.hint != base::EntryId{}) set_id(from.hint, *to.mutable_hint());
}
void fill(const raft::Heartbeat& from, wire::Message& out) {
  wire::Heartbeat& to = *out.mutable_heartbeat();
  to.set_term(from.term.value());
  to.set_committed(from.committed.value());
  to.set_round(from.round.value);
  to.set_pause_ticks(from.pause_ticks);
}
void fill(const raft::HeartbeatReply& from, wire::Message& out) {
  wire::HeartbeatReply& to = *out.mutable_heartbeat_reply();
  to.set_term(from.term.value());
  to.set_round(from.round.value);
}
void fill(const raft::ForwardedRead& from, wire::Message& out) {
  wire::ForwardedRead& to = *out.mutable_forwarded_read();
  to.set_term(from.term.value());
  to.set_token(from.token.value);
}
void fill(const raft::ReadReply& from, wire::Message& out) {
  wire::ReadReply& to = *out.mutable_read_reply();
  to.set_term(from.term.value());
  to.set_token(from.token.value);
  to.set_index(from.index.value());
}
void fill(const raft::TimeoutNow& from, wire::Message& out) { out.mutable_timeout_now()->set_term(from.term.value()); }

// --- decoding -------------------------------------------------------------------------------------

// An empty entry takes two bytes on the wire and about a hundred in memory, so a long message is counted before it is parsed.
bool has_too_many_entries(std::string_view bytes) {
  constexpr std::size_t kFieldsMax = 1U << 20U;  // five times what a log keeps
  if (bytes.size() <= 2 * kFieldsMax) return false;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
  std::size_t fields = 0;
  for (std::uint32_t length = 0; fields <= kFieldsMax && in.ReadTag() != 0 && in.ReadVarint32(&length); ++fields) {
    const auto limit = in.PushLimit(static_cast<int>(length));
    while (fields <= kFieldsMax && in.BytesUntilLimit() > 0 && WireFormatLite::SkipField(&in, in.ReadTag())) ++fields;
    in.PopLimit(limit);
  }
  return fields > kFieldsMax;
}

// Collects what is wrong: the first complaint counts.
class Check {
 public:
  void require(bool holds, const char* what) {
    if (!holds && wrong_ == nullptr) wrong_ = what;
  }
  const char* wrong() const { return wrong_; }  // null: nothing

  base::Term term(std::uint64_t value) {
    require(value > 0, "has no term");
    return term_or_none(value);
  }
  base::Term term_or_none(std::uint64_t value) {
    require(value <= kOrdinalMax, "has a term that is out of range");
    return base::Term(value);
  }
  base::LogIndex index(std::uint64_t value) {
    require(value <= kOrdinalMax, "has an index that is out of range");
    return base::LogIndex(value);
  }
  // The beginning of the log, or an entry of a term up to `last_term`.
  base::EntryId id(const wire::EntryId& id, base::Term last_term) {
    const base::EntryId out{term_or_none(id.term()), index(id.index())};
    require((id.term() == 0) == (id.index() == 0), "has an entry ID in which only one of term and index is 0");
    require(out.term <= last_term, "has an entry whose term is too high");
    return out;
  }

 private:
  const char* wrong_ = nullptr;
};

std::shared_ptr<const std::string> shared(std::string* data) {
  return data->empty() ? nullptr : std::make_shared<const std::string>(std::move(*data));
}

bool is_known(wire::EntryKind kind) {
  return kind == wire::ENTRY_EMPTY || kind == wire::ENTRY_COMMAND || kind == wire::ENTRY_CONFIGURATION;
}

raft::VoteRequest read(const wire::VoteRequest& in, Check& check) {
  raft::VoteRequest out;
  out.term = check.term(in.term());
  out.is_pre_vote = in.is_pre_vote();
  out.is_transfer = in.is_transfer();
  out.last = check.id(in.last(), out.term);
  check.require(out.last.term < out.term, "requests a vote for a term that the candidate's log already contains");
  return out;
}

raft::VoteReply read(const wire::VoteReply& in, Check& check) {
  raft::VoteReply out;
  out.term = in.is_granted() ? check.term(in.term()) : check.term_or_none(in.term());  // who refuses may never have heard of a term
  out.is_pre_vote = in.is_pre_vote();
  out.is_granted = in.is_granted();
  return out;
}

raft::Append read(wire::Append& in, Check& check) {
  raft::Append out;
  out.term = check.term(in.term());
  out.previous = check.id(in.previous(), out.term);
  out.committed = check.index(in.committed());
  out.is_news_only = in.is_news_only();
  check.require(!out.is_news_only || in.entries_size() == 0, "is flagged as empty but has entries");
  out.entries.reserve(static_cast<std::size_t>(in.entries_size()));
  base::EntryId id = out.previous;
  for (wire::Entry& entry : *in.mutable_entries()) {
    check.require(entry.term_step() <= out.term.since(id.term), "has an entry whose term is too high");
    check.require(is_known(entry.kind()), "has an entry of an unknown kind");
    if (check.wrong() != nullptr) return out;
    id = {id.term.plus(entry.term_step()), id.index.next()};
    check.require(id.term.value() > 0, "has an entry without a term");
    const auto kind = static_cast<base::EntryKind>(entry.kind());
    if (kind == base::EntryKind::configuration) {
      check.require(raft::decode_configuration(entry.data()).has_value(), "has a malformed configuration");
    }
    out.entries.push_back({id, kind, shared(entry.mutable_data())});
  }
  return out;
}

raft::Snapshot read(const wire::Snapshot& in, Check& check) {
  raft::Snapshot out;
  out.term = check.term(in.term());
  out.last = check.id(in.last(), out.term);
  check.require(out.last != base::EntryId{}, "describes a snapshot without a last entry");
  base::Result<raft::Configuration> configuration = raft::decode_configuration(in.configuration());
  check.require(configuration.has_value(), "has a malformed configuration");
  if (configuration) out.configuration = std::move(*configuration);
  return out;
}

raft::AppendReply read(const wire::AppendReply& in, Check& check) {
  raft::AppendReply out;
  out.term = check.term(in.term());
  out.is_accepted = in.is_accepted();
  out.index = check.index(in.index());
  out.hint = check.id(in.hint(), out.term);
  check.require(!out.is_accepted || out.hint == base::EntryId{}, "accepts an append but has a rejection hint");
  return out;
}

raft::Heartbeat read(const wire::Heartbeat& in, Check& check) {
  return {check.term(in.term()), check.index(in.committed()), raft::Round{in.round()}, in.pause_ticks()};
}

raft::HeartbeatReply read(const wire::HeartbeatReply& in, Check& check) { return {check.term(in.term()), raft::Round{in.round()}}; }

raft::ForwardedProposal read(wire::ForwardedProposal& in, Check& check) {
  raft::ForwardedProposal out;
  out.term = check.term(in.term());
  out.items.reserve(static_cast<std::size_t>(in.items_size()));
  for (wire::ProposalItem& item : *in.mutable_items()) {
    check.require(is_known(item.kind()) && item.kind() != wire::ENTRY_CONFIGURATION, "proposes an entry of a kind that cannot be forwarded");
    out.items.push_back({static_cast<base::EntryKind>(item.kind()), shared(item.mutable_data())});
  }
  return out;
}

raft::ForwardedRead read(const wire::ForwardedRead& in, Check& check) { return {check.term(in.term()), raft::ReadToken{in.token()}}; }

raft::ReadReply read(const wire::ReadReply& in, Check& check) {
  return {check.term(in.term()), raft::ReadToken{in.token()}, check.index(in.index())};
}

raft::TimeoutNow read(const wire::TimeoutNow& in, Check& check) { return {check.term(in.term())}; }

raft::Message read(wire::Message& in, Check& check) {
  switch (in.body_case()) {
    case wire::Message::kVoteRequest: return read(in.vote_request(), check);
    case wire::Message::kVoteReply: return read(in.vote_reply(), check);
    case wire::Message::kAppend: return read(*in.mutable_append(), check);
    case wire::Message::kSnapshot: return read(in.snapshot(), check);
    case wire::Message::kAppendReply: return read(in.append_reply(), check);
    case wire::Message::kHeartbeat: return read(in.heartbeat(), check);
    case wire::Message::kHeartbeatReply: return read(in.heartbeat_reply(), check);
    case wire::Message::kForwardedProposal: return read(*in.mutable_forwarded_proposal(), check);
    case wire::Message::kForwardedRead: return read(in.forwarded_read(), check);
    case wire::Message::kReadReply: return read(in.read_reply(), check);
    case wire::Message::kTimeoutNow: return read(in.timeout_now(), check);
    case wire::Message::BODY_NOT_SET: break;
  }
  check.require(false, "is of an unknown type");
  return {};
}

}  // namespace

void encode(const raft::Message& message, std::string& out) {
  std::visit(base::Overloaded{[&](const raft::Append& append) { encode_append(append, out); },
                              [&](const raft::ForwardedProposal& proposal) { encode_proposal(proposal, out); },
                              [&](const auto& small) {
                                wire::Message filled;
                                fill(small, filled);
                                static_cast<void>(filled.AppendToString(&out));
                              }},
             message);
}

base::Result<raft::Message> decode(std::string_view bytes) {
  wire::Message in;
  if (bytes.size() > std::numeric_limits<int>::max() || has_too_many_entries(bytes) ||
      !in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return base::fail(base::Code::invalid, "Raft message cannot be parsed");
  }
  Check check;
  raft::Message message = read(in, check);
  if (check.wrong() != nullptr) return base::fail(base::Code::invalid, std::string("Raft message ") + check.wrong());
  return message;
}

}  // namespace peer

#include "sim/service/clients/client_streams.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "io/random.h"
#include "sim/addresses.h"
#include "sim/node/sizes/sizes.h"
#include "sim/service/clients/call_relay.h"
#include "sim/service/scenario/members.h"
#include "sim/service/scenario/sizes.h"

namespace sim::service::inline lockstep_internal {

ClientStreams::~ClientStreams() {
  for (const Stream& stream : streams_) oracle_.streams().on_closed(stream.id);
}

ClientStreams::Stream& ClientStreams::open(OperationName name, const Call& call) {
  std::vector<io::Address> members = members_;
  const auto first = call.member ? std::find(members.begin(), members.end(), client_address(*call.member)) : members.begin();
  std::rotate(members.begin(), first, members.end());
  Stream& stream = streams_.emplace_back();
  stream.call = call;
  stream.call.member.reset();  // it resumes like any other
  stream.id = oracle_.streams().on_opened(name, stream.call, now(), [&stream] { return stream.reader->since_refused(); });
  const std::size_t window_bytes = size_or(plan_, kStreamWindowSize, ::service::StreamClient::Options().window_bytes);
  Call sent = call;
  if (call.is_local) {
    members.insert(members.begin(), relay_address(static_cast<std::uint32_t>(stream.id % members_.size())));
    sent.metadata = relay_metadata(call.metadata, caller_name(name.client));
  }
  stream.reader.emplace(world_, std::move(members), oracle_.definition().name, sent, window_bytes);
  return stream;
}

void ClientStreams::read(OperationName name, const Call& call, Callback done) {
  const auto found = std::find_if(streams_.begin(), streams_.end(),
                                  [&call](const Stream& stream) { return stream.is_of_action && stream.call.stream == call.stream; });
  Stream& stream = found != streams_.end() ? *found : open(name, call);
  oracle_.streams().on_reading(stream.id, now());
  stream.reader->read({}, call.timeout, [this, &stream, then = std::move(done)](const StreamReader::Event& event) {
    const bool is_known = on_event(stream, event);
    then(event, is_known);
  });
}

bool ClientStreams::on_event(Stream& stream, const StreamReader::Event& event) {
  switch (event.kind) {
    case StreamReader::Event::Kind::message: oracle_.streams().on_message(stream.id, event.message); return true;
    case StreamReader::Event::Kind::timeout: oracle_.streams().on_read_abandoned(stream.id); return false;
    case StreamReader::Event::Kind::end: break;
  }
  const bool is_known = oracle_.on_stream_ended(stream.id, stream.call, event.status);
  close(stream);
  return is_known;
}

void ClientStreams::close(const Stream& stream) {
  oracle_.streams().on_closed(stream.id);
  streams_.remove_if([&stream](const Stream& other) { return &other == &stream; });
}

void ClientStreams::on_action_end() {
  std::vector<const Stream*> dropped;
  for (auto stream = streams_.begin(); stream != streams_.end(); ++stream) {
    const auto has_same_method = [&stream](const Stream& other) { return other.call.method == stream->call.method; };
    if (std::any_of(streams_.begin(), stream, has_same_method) && std::any_of(std::next(stream), streams_.end(), has_same_method)) {
      dropped.push_back(&*stream);
    } else if (std::exchange(stream->is_of_action, false)) {
      keep_reading(*stream);
    }
  }
  for (const Stream* const stream : dropped) {
    oracle_.streams().check_gap(stream->id);
    close(*stream);
  }
}

void ClientStreams::keep_reading(Stream& stream) {
  constexpr std::uint64_t kSlowOneIn = 8;
  constexpr std::uint64_t kStalledOneIn = 32;
  constexpr std::uint64_t kDelayMsMax = 3000;
  const std::uint64_t draw = node_.world().random.draw("stream reader", {stream.id, ++stream.read_count});
  const bool is_slow = now() < plan_.faults_until && draw % kSlowOneIn == 0;
  base::Duration delay = std::chrono::milliseconds(is_slow ? io::below(draw, kDelayMsMax) : 0);
  // A stream that is blocked until after the faults cannot be repaired by a reconnection.
  if (is_slow && draw % kStalledOneIn == 0) delay += plan_.faults_until - now();
  oracle_.streams().on_reading(stream.id, now() + delay);
  stream.reader->read(delay, std::nullopt, [this, &stream](const StreamReader::Event& event) {
    on_event(stream, event);
    if (event.kind == StreamReader::Event::Kind::message) keep_reading(stream);
  });
}

}  // namespace sim::service

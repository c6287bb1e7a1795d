#include "core/peer/outgoing.h"

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/overloaded.h"
#include "core/peer/connection_log.h"
#include "core/peer/dial.h"
#include "core/peer/peer.pb.h"

namespace peer::inline lockstep_internal {

namespace {

constexpr std::size_t kComplaintKindsMax = 16;
// Bytes that were corrupted in transit also cause a rejection, so only repeated rejections delay the next attempt for long.
constexpr std::uint32_t kLastingRejections = 3;

// Nearly what encode() makes of it, without making it.
std::size_t bytes_of(const raft::Message& message) {
  constexpr std::size_t kMessageBytes = 32, kElementBytes = 16;
  std::size_t size = kMessageBytes;
  std::visit(base::Overloaded{[&](const raft::Append& append) {
                                for (const base::Entry& entry : append.entries) size += kElementBytes + entry.bytes().size();
                              },
                              [&](const raft::ForwardedProposal& proposal) {
                                for (const raft::ProposalItem& item : proposal.items) {
                                  size += kElementBytes + (item.data != nullptr ? item.data->size() : 0);
                                }
                              },
                              [](const auto&) {}},
             message);
  return size;
}

}  // namespace

Outgoing::Outgoing(const io::World& world, const Options& options, const Hello& hello, Lane lane, std::vector<io::Address> addresses,
                   OutgoingOwner& owner)
    : world_(world),
      options_(options),
      hello_(hello),
      lane_(lane),
      bytes_max_(lane == Lane::control ? options.control_bytes_max : options.appends_bytes_max),
      owner_(owner),
      measures_(world.observer.measures().peer(hello.to)),
      addresses_(std::move(addresses)),
      writer_(hello.salt(lane), options.packet_bytes, options.further_fields) {
  dial();
}

void Outgoing::set_addresses(std::vector<io::Address> addresses) {
  if (addresses == addresses_) return;
  addresses_ = std::move(addresses);
  next_address_ = 0;
  if (stage_ != Stage::resting) return;
  failures_ = 0;
  redial_at_ = world_.clock.now() + options_.redial_first;
  arm();
}

void Outgoing::hurry() {
  if (stage_ != Stage::resting || addresses_.empty()) return;
  failures_ = 0;
  is_failing_ = false;
  dial();
}

void Outgoing::dial() {
  ASSERT(stage_ == Stage::resting);
  ASSERT(channel_ == nullptr);
  if (addresses_.empty()) {  // until some are known
    is_failing_ = true;
    return;
  }
  address_ = addresses_[next_address_++ % addresses_.size()];
  stage_ = Stage::opening;
  sent_packets_ = 0;
  received_packets_ = 0;
  message_packets_ = 0;
  hello_.has_seen = owner_.has_seen(hello_.to);
  is_loss_told_ = false;
  dialled_at_ = last_sent_ = world_.clock.now();
  waiting_since_ = last_sent_;
  channel_ = peer::dial(world_, options_, hello_, lane_, address_, *this);
  arm();
}

// --- sending --------------------------------------------------------------------------------------

void Outgoing::send(const raft::Message& message) {
  if (stage_ == Stage::resting) return note_loss();
  const std::size_t unsent = channel_->unsent_bytes();
  if (unsent == 0) is_loss_told_ = false;
  if (unsent > 0 && unsent + bytes_of(message) > bytes_max_) return note_loss();
  writer_.begin(message);
  if (writer_.message_bytes() > options_.message_bytes_max) {
    writer_.drop();
    say("message is too large to send to peer", std::to_string(writer_.message_bytes()) + " bytes");
    return note_loss();
  }
  for (std::string_view packet = writer_.next(); !packet.empty(); packet = writer_.next()) put(packet);
  message_packets_ = sent_packets_;
}

void Outgoing::put(std::string_view packet) {
  channel_->send(*this, packet);
  measures_.sent_bytes += packet.size();
  ++sent_packets_;
  last_sent_ = world_.clock.now();
  if (!waiting_since_) waiting_since_ = last_sent_;
}

void Outgoing::on_room() { is_loss_told_ = false; }

// Only an open connection may lose a proposal: the replica sends none before that.
void Outgoing::report_break() {
  if (lane_ == Lane::appends && stage_ == Stage::open) world_.observer.on_event(io::Forwarding{io::Forwarding::Step::broken, hello_.to, {}});
}

void Outgoing::note_loss() {
  ++measures_.send_failures;
  report_break();
  if (std::exchange(is_loss_told_, true)) return;
  if (stage_ != Stage::resting) {
    world_.observer.reached(base::Mark::message_lost_for_room);
    log_send_buffer_full(world_.observer, hello_);
    channel_->want_room(*this);
  }
  owner_.on_lost(hello_.to);
}

// --- the other side's word ---------------------------------------------------------------------------

void Outgoing::on_message(std::string_view bytes) {
  ::lockstep::peer::Receipt receipt;
  const bool is_receipt = receipt.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  if (!is_receipt || receipt.packets() > sent_packets_ || receipt.packets() < received_packets_) {
    return end("closed the connection to peer", "the peer sent an invalid acknowledgement", true);
  }
  received_packets_ = receipt.packets();
  waiting_since_.reset();
  if (received_packets_ < sent_packets_) waiting_since_ = world_.clock.now();
  if (stage_ == Stage::opening) on_open();
  if (received_packets_ >= message_packets_ && std::exchange(is_awaited_, false)) owner_.on_changed(hello_.to);
  if (lane_ == Lane::control) owner_.on_receipt(hello_.to, address_, receipt.wants_connections());
}

void Outgoing::on_open() {
  stage_ = Stage::open;
  open_since_ = world_.clock.now();
  rejections_ = 0;
  is_failing_ = false;
  arm();
  said_.clear();
  if (lane_ == Lane::control) log_connected(world_.observer, hello_);
  say(hello_.reverse == Reverse::used ? "connected to peer over a reverse connection" : "connected to peer", {});
  owner_.on_changed(hello_.to);
}

void Outgoing::on_status(const rpc::Status& status) {
  const bool is_refused = is_refusal(status.code);
  if (is_refused) return end("peer rejected the connection", status.message, true);
  end(stage_ == Stage::open ? "lost the connection to peer" : "peer is unreachable", status.message, false);
}

void Outgoing::end(std::string_view what, const std::string& why, bool is_refused) {
  ASSERT(stage_ != Stage::resting);
  const base::Instant now = world_.clock.now();
  const bool is_lost = stage_ == Stage::open || sent_packets_ > 0;
  if (stage_ == Stage::open && lane_ == Lane::control) ++measures_.disconnects;
  if (stage_ == Stage::open && lane_ == Lane::control) log_disconnected(world_.observer, hello_, why);
  // One that ends as soon as it is made is no better than none.
  if (stage_ == Stage::open && now - open_since_ >= options_.redial_last) failures_ = 0;
  if (stage_ == Stage::opening) is_failing_ = true;
  report_break();
  stage_ = Stage::resting;
  channel_.reset();
  waiting_since_.reset();
  base::Duration wait = options_.redial_refused;
  rejections_ = is_refused ? rejections_ + 1 : 0;
  if (rejections_ < kLastingRejections) {
    constexpr std::uint32_t kDoublingsMax = 20;
    wait = std::min(options_.redial_first * (1 << std::min(failures_, kDoublingsMax)), options_.redial_last);
    ++failures_;
  }
  redial_at_ = now + wait;
  arm();
  say(what, why);
  owner_.on_changed(hello_.to);
  if (!is_lost) return;
  is_loss_told_ = true;
  owner_.on_lost(hello_.to);
}

void Outgoing::say(std::string_view what, const std::string& why) {
  // A peer with many addresses may complain of each in turn.
  if (said_.size() >= kComplaintKindsMax || !said_.insert(std::string(what) + why).second) return;
  const std::string peer = base::to_text(hello_.to);
  const std::string address = io::to_text(address_);
  const io::LogField fields[] = {
      {"peer", std::string_view(peer)}, {"lane", to_text(lane_)}, {"address", std::string_view(address)}, {"error", std::string_view(why)}};
  if (why.empty()) return world_.observer.log(io::Level::info, what, std::span(fields).first(3));
  world_.observer.log(io::Level::warn, what, fields);
  log_if_other_cluster(world_.observer, hello_, why);
}

// --- time -------------------------------------------------------------------------------------------

// The timer is set to the earliest moment at which there may be something to do, and looks then: sending does not move it.
void Outgoing::arm() {
  if (stage_ == Stage::resting) return world_.clock.arm(timer_, redial_at_);
  const base::Instant keep_alive_at = last_sent_ + options_.keep_alive_interval;
  if (!waiting_since_) return world_.clock.arm(timer_, keep_alive_at);
  const base::Instant given_up_at = *waiting_since_ + options_.silence_timeout;
  if (stage_ == Stage::open) return world_.clock.arm(timer_, std::min(keep_alive_at, given_up_at));
  world_.clock.arm(timer_, is_failing_ ? given_up_at : std::min(dialled_at_ + options_.dial_patience, given_up_at));
}

void Outgoing::on_timer() {
  if (stage_ == Stage::resting) return dial();
  const base::Instant now = world_.clock.now();
  if (waiting_since_ && now - *waiting_since_ >= options_.silence_timeout) {
    world_.observer.reached(base::Mark::peer_silent);
    return end("closed the connection to peer", "timed out waiting for the peer to respond", false);
  }
  if (stage_ == Stage::opening && !is_failing_ && now - dialled_at_ >= options_.dial_patience) {
    is_failing_ = true;
    owner_.on_changed(hello_.to);
  }
  if (stage_ == Stage::open && now - last_sent_ >= options_.keep_alive_interval) put(writer_.keep_alive());
  arm();
}

}  // namespace peer

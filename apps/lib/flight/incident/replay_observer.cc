#include "apps/lib/flight/incident/replay_observer.h"

#include <optional>
#include <variant>

#include "core/peer/hello.h"
#include "core/peer/packet.h"
#include "core/replica/command.h"

namespace flight::inline lockstep_internal {

namespace {

std::string or_method(std::string words, std::string_view path, std::string_view message) {
  if (!words.empty()) return words;
  return std::string(path.substr(path.rfind('/') + 1)) + ", " + std::to_string(message.size()) + " bytes";
}

}  // namespace

class ReplayObserver::Connection final : private rpc::OverheardListener {
 public:
  Connection(ReplayObserver& owner, std::uint64_t number, bool is_dialled) : owner_(owner), number_(number), is_dialled_(is_dialled) {}

  void add(bool is_written, std::string_view bytes) {
    overheard_.add(is_written == is_dialled_ ? rpc::Side::caller : rpc::Side::answerer, bytes);
  }
  base::MemberId other() const { return other_; }

 private:
  // A recording has zeros in place of packet checksums.
  class NoChecksumIsWrong final : public io::ReplayHook {
    std::uint64_t number(std::uint64_t /*is_wrong*/) override { return 0; }
  };

  bool is_client_call(const rpc::OverheardCall& call) const { return !is_dialled_ && !call.path.starts_with("/lockstep."); }

  void on_message(rpc::Side from, const rpc::OverheardCall& call, std::string_view message) override {
    if (!is_client_call(call)) {
      const bool is_lane = call.path == path_of(peer::Lane::control) || call.path == path_of(peer::Lane::appends);
      if (from == rpc::Side::caller && is_lane) on_packet(call, message);
    } else if (from == rpc::Side::caller) {
      owner_.on_request({number_, call.stream, call.path}, message);
    } else {
      owner_.on_answer({number_, call.stream, call.path}, message);
    }
  }
  void on_status(const rpc::OverheardCall& call, const rpc::Status& status) override {
    if (is_client_call(call)) owner_.on_status({number_, call.stream, call.path}, status);
  }
  void on_reset(rpc::Side /*from*/, const rpc::OverheardCall& call) override {
    on_status(call, {rpc::StatusCode::cancelled, "the call was cancelled"});
  }

  void on_packet(const rpc::OverheardCall& call, std::string_view packet) {
    if (!packets_) {
      const base::Result<peer::Hello> hello = peer::read_hello(call.metadata);
      if (!hello) return;
      other_ = is_dialled_ ? hello->to : hello->from;
      packets_.emplace(0, SIZE_MAX, replay_hook_);
    }
    const base::Result<peer::Content> content = packets_->read(packet);
    const raft::Message* const message = content ? std::get_if<raft::Message>(&*content) : nullptr;
    if (message != nullptr) owner_.on_raft({is_dialled_, other_, ++count_}, *message);
  }

  ReplayObserver& owner_;
  const std::uint64_t number_;
  const bool is_dialled_;
  rpc::Overheard overheard_{*this};
  NoChecksumIsWrong replay_hook_;
  std::optional<peer::PacketReader> packets_;
  base::MemberId other_;
  std::uint64_t count_ = 0;
};

ReplayObserver::ReplayObserver(const Wording& wording) : wording_(wording) {}
ReplayObserver::~ReplayObserver() = default;

bool ReplayObserver::on_turn(const sim::StoryMoment& turn) {
  now_ = turn;
  return true;
}

void ReplayObserver::on_step(Step step, std::string_view text) {
  switch (step) {
    case Step::started: return on_process(sim::StoryKind::started, text);
    case Step::ready: return on_process(sim::StoryKind::ready, text);
    case Step::crashed: return on_process(sim::StoryKind::crashed, text);
    case Step::probe_reached: return on_process(sim::StoryKind::rare_branch, text);
    case Step::logged: return on_process(sim::StoryKind::log_line, text);
  }
}

void ReplayObserver::on_opened(std::uint64_t stream, io::Redaction::Origin origin) {
  connections_[stream] = std::make_unique<Connection>(*this, stream, origin == io::Redaction::Origin::dialled);
}
void ReplayObserver::on_read(std::uint64_t stream, std::string_view bytes) { connections_.at(stream)->add(false, bytes); }
void ReplayObserver::on_written(std::uint64_t stream, std::string_view bytes) { connections_.at(stream)->add(true, bytes); }
void ReplayObserver::on_gone(std::uint64_t stream) {
  if (const base::MemberId other = connections_.extract(stream).mapped()->other(); other != base::MemberId::none) on_peer_lost(other);
}

// The server numbers its connections differently than the recording numbers its streams.
ReplayObserver::Call ReplayObserver::on_gateway_call(std::uint64_t connection, std::string_view path) {
  constexpr std::uint64_t kFirstJsonConnection = 1'000'000'000;
  return {kFirstJsonConnection + connection, ++gateway_calls_, path};
}

std::string ReplayObserver::request_words(const Call& call, std::string_view message) const {
  return or_method(wording_.request != nullptr ? wording_.request(call.path, message) : "", call.path, message);
}
std::string ReplayObserver::answer_words(const Call& call, std::string_view message) const {
  return or_method(wording_.answer != nullptr ? wording_.answer(call.path, message) : "", call.path, message);
}

std::string ReplayObserver::entry_words(const io::Appended& entry) const {
  if (entry.kind != base::EntryKind::command || wording_.command == nullptr) return {};
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes);
  return record ? wording_.command(record->bytes) : "";
}

}  // namespace flight

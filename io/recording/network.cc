#include "io/recording/network.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "io/work_list.h"

namespace io::recording::inline lockstep_internal {

namespace {

// A member parses a large read over several turns, but a redactor does it in one. 256 KiB of header names would take longer than a turn.
constexpr std::size_t kRedactedReadBytesMax = 64U << 10U;

std::uint64_t hash_of(const Address& address) {
  return base::hash64(address.host, address.port + (std::uint64_t{static_cast<std::uint8_t>(address.security)} << 16U));
}

}  // namespace

class Network::Stream final : public io::Stream, private io::StreamHandler {
 public:
  Stream(Network& network, Redaction::Origin origin)
      : network_(network), context_(network.context_), log_(context_.log), id_(context_.take_object()) {
    network_.streams_[id_] = this;
    if (context_.redaction != nullptr) redactor_ = context_.redaction->open(origin);
    if (context_.traffic != nullptr) context_.traffic->on_opened(id_, origin);
  }
  ~Stream() override {
    network_.streams_.erase(id_);
    log_.record_call({Entry::close, id_});
    if (context_.traffic != nullptr) context_.traffic->on_gone(id_);
  }

  void accept(std::unique_ptr<io::Stream> below) {
    below_ = std::move(below);
    record_is_secure();
  }
  void connect(const Address& address, io::StreamHandler& handler) {
    handler_ = &handler;
    log_.record_call({Entry::connect, id_, hash_of(address)});
    io::StreamHandler& self = *this;
    if (context_.inner != nullptr) below_ = context_.inner->network.connect(address, self);
    record_is_secure();
  }

  void set_handler(io::StreamHandler& handler) override {
    handler_ = &handler;
    io::StreamHandler& self = *this;
    if (below_ != nullptr) below_->set_handler(self);
  }
  ReadResult read(std::span<std::byte> into) override {
    const ReadResult result = below_ != nullptr ? record_read(into) : play_read(into);
    charge_tls_work();
    return result;
  }
  std::size_t write(std::span<const std::byte> data) override {
    const std::string_view bytes = base::as_text(data);
    const std::uint64_t left = log_.number({Entry::write, id_, data.size(), bytes}, [&] { return data.size() - below_->write(data); });
    const std::size_t taken = data.size() - std::min<std::uint64_t>(left, data.size());
    if (context_.traffic != nullptr) context_.traffic->on_written(id_, bytes.substr(0, taken));
    charge_tls_work();
    return taken;
  }
  void finish() override {
    log_.record_call({Entry::finish, id_});
    if (below_ != nullptr) below_->finish();
  }
  void pause_reading(bool paused) override {
    if (std::exchange(is_paused_, paused) != paused) log_.record_call({Entry::pause, id_});
    if (below_ != nullptr) below_->pause_reading(paused);
  }
  std::string peer_text() const override {
    return log_.answer({Entry::peer_text, id_}, [&] { return below_->peer_text(); });
  }
  std::string_view verified_identity() const override {
    const std::optional<Response> reply = log_.exchange({Entry::identity, id_}, [&] { return Response{0, below_->verified_identity()}; });
    if (reply && reply->bytes != identity_) identity_ = reply->bytes;
    return identity_;
  }
  bool is_secure() const override { return is_secure_; }

  // The handler may destroy the stream.
  void deliver_input(Entry what) {
    if (handler_ == nullptr) return;
    if (what == Entry::readable) handler_->on_readable();
    else handler_->on_writable();
  }
  void deliver_closed(const base::Error& why) {
    if (handler_ != nullptr) handler_->on_closed(why);
  }

 private:
  void record_is_secure() {
    is_secure_ = log_.number({Entry::is_secure, id_}, [&] { return below_->is_secure(); }) != 0;
  }
  void charge_tls_work() {
    if (is_secure_) network_.loop_.pay_up_to(log_.number({Entry::paid}, [&] { return network_.loop_.paid(); }));
  }

  ReadResult record_read(std::span<std::byte> into) {
    log_.hand_over_if_many();
    if (redactor_ != nullptr) into = into.first(std::min(into.size(), kRedactedReadBytesMax));
    const ReadResult result = below_->read(into);
    if (log_.strand().is_over) return result;
    const Record record{Entry::read, id_, 0, result.finished ? 1U : 0U, base::as_text(into.first(result.count))};
    log_.strand().buffer.add(record, [this](std::span<char> copy) {
      if (redactor_ != nullptr) redactor_->feed(copy);
    });
    if (redactor_ == nullptr || !context_.redaction->has_redacted()) return result;
    context_.on_secret();
    if (const std::string_view obstacle = context_.redaction->obstacle(); !obstacle.empty()) log_.give_up(obstacle);
    return result;
  }
  ReadResult play_read(std::span<std::byte> into) {
    const std::optional<Response> reply = log_.expect({Entry::read, id_});
    if (!reply) return {};
    if (reply->bytes.size() > into.size()) {
      log_.differ("the member reads fewer bytes from a stream than in the recording");
      return {};
    }
    std::ranges::copy(base::as_bytes(reply->bytes), into.begin());
    if (context_.traffic != nullptr) context_.traffic->on_read(id_, reply->bytes);
    return {reply->bytes.size(), reply->number != 0};
  }

  // Redaction is charged to the budget after the handler returns, so a replay gets the amount from the next input and needs no extra
  // record.
  void on_readable() override {
    const Network& network = network_;  // the handler may destroy the stream
    record_and_deliver(Entry::readable);
    if (Redaction* const redaction = network.context_.redaction)
      network.loop_.budget().pay(Work::kilobyte, redaction->take_unpaid_kilobytes());
  }
  void on_writable() override { record_and_deliver(Entry::writable); }
  void on_closed(const base::Error& why) override {
    network_.loop_.input(Entry::closed, id_, to_bytes(why));
    deliver_closed(why);
  }
  void record_and_deliver(Entry what) {
    network_.loop_.input(what, id_);
    deliver_input(what);
  }

  Network& network_;
  Context& context_;
  Log& log_;
  const std::uint64_t id_;
  io::StreamHandler* handler_ = nullptr;
  bool is_secure_ = false;
  bool is_paused_ = false;
  mutable std::string identity_;
  std::unique_ptr<Redactor> redactor_;
  std::unique_ptr<io::Stream> below_;
};

class Network::Listener final : public io::Listener, private io::ListenHandler {
 public:
  Listener(Network& network, io::ListenHandler& handler) : network_(network), handler_(handler), id_(network.context_.take_object()) {
    network_.listeners_[id_] = this;
  }
  ~Listener() override { network_.listeners_.erase(id_); }

  base::Status listen(const Address& address) {
    const base::Result<Address> bound =
        network_.context_.log.answer({Entry::listen, id_, hash_of(address)}, [&]() -> base::Result<Address> {
          io::ListenHandler& self = *this;
          base::Result<std::unique_ptr<io::Listener>> below = network_.context_.inner->network.listen(address, self);
          if (!below) return base::fail(below.error());
          below_ = std::move(*below);
          return below_->address();
        });
    if (!bound) return base::fail(bound.error());
    address_ = *bound;
    return {};
  }
  Address address() const override { return address_; }

  void accept(std::unique_ptr<io::Stream> below) {
    auto stream = std::make_unique<Stream>(network_, Redaction::Origin::accepted);
    stream->accept(std::move(below));
    handler_.on_accept(std::move(stream));
  }

 private:
  void on_accept(std::unique_ptr<io::Stream> stream) override {
    network_.loop_.input(Entry::accepted, id_);
    accept(std::move(stream));
  }

  Network& network_;
  io::ListenHandler& handler_;
  const std::uint64_t id_;
  Address address_;
  std::unique_ptr<io::Listener> below_;
};

base::Result<std::unique_ptr<io::Listener>> Network::listen(const Address& address, ListenHandler& handler) {
  auto listener = std::make_unique<Listener>(*this, handler);
  if (const base::Status listening = listener->listen(address); !listening) return base::fail(listening.error());
  return listener;
}

std::unique_ptr<io::Stream> Network::connect(const Address& address, StreamHandler& handler) {
  auto stream = std::make_unique<Stream>(*this, Redaction::Origin::dialled);
  stream->connect(address, handler);
  return stream;
}

bool Network::accept(std::uint64_t listener) {
  const auto found = listeners_.find(listener);
  if (found == listeners_.end()) return false;
  found->second->accept(nullptr);
  return true;
}

bool Network::deliver_input(const Record& input) {
  const auto found = streams_.find(input.object);
  if (found == streams_.end()) return false;
  if (input.entry == Entry::closed) found->second->deliver_closed(from_bytes<base::Error>(input.bytes));
  else found->second->deliver_input(input.entry);
  return true;
}

}  // namespace io::recording

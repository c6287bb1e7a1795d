#include "core/node/redaction/redaction.h"

#include <string>
#include <utility>

#include "core/node/redaction/http1.h"
#include "core/node/redaction/http2.h"
#include "core/rpc/protocol.h"

namespace node::redaction::inline lockstep_internal {

namespace {

// What a caller sends, in the protocol that its first bytes name.
class CallerRedactor final : public MessagesRedactor {
 public:
  // The answers to a call of ours are a caller's bytes only in a reverse connection (docs/formats/peer.md), and then they are HTTP/2.
  enum class Comes : bool { on_a_connection, in_answers };
  CallerRedactor(Redaction& redaction, Comes comes) : redaction_(redaction), comes_(comes) {}

  void feed(std::span<char> bytes) override {
    while (protocol_ == rpc::Protocol::undecided && !bytes.empty()) on_opening(take_byte(bytes));
    if (inner_ != nullptr) inner_->feed(bytes);
    // The member ends such a connection at its first byte, so it writes nothing of this again.
    else if (comes_ == Comes::on_a_connection) std::fill(bytes.begin(), bytes.end(), Placeholder::kLetter);
  }

 private:
  void on_opening(std::uint8_t byte) {
    opening_.push_back(static_cast<char>(byte));
    protocol_ = rpc::detect_protocol(opening_);
    if (protocol_ == rpc::Protocol::http2) inner_ = std::make_unique<Http2Redactor>(redaction_);
    if (protocol_ != rpc::Protocol::http1 || comes_ == Comes::in_answers) return;
    inner_ = std::make_unique<Http1Redactor>(redaction_);
    inner_->feed(opening_);
  }

  Redaction& redaction_;
  const Comes comes_;
  rpc::Protocol protocol_ = rpc::Protocol::undecided;
  std::string opening_;
  std::unique_ptr<io::Redactor> inner_;
};

class GrpcRedactor final : public io::Redactor {
 public:
  GrpcRedactor(Placeholder& placeholder, std::unique_ptr<MessagesRedactor> messages)
      : placeholder_(placeholder), messages_(std::move(messages)) {}

  void feed(std::span<char> bytes) override {
    while (!bytes.empty()) {
      if (prefix_size_ < kPrefixBytes) on_prefix(take_byte(bytes));
      else if (flag_ == 0) messages_->feed(take_front(bytes, left_));
      else placeholder_.fill(Fill::plain, take_front(bytes, left_));
      if (prefix_size_ == kPrefixBytes && left_ == 0) prefix_size_ = 0;
    }
  }

 private:
  static constexpr unsigned kPrefixBytes = 5;

  void on_prefix(std::uint8_t byte) {
    if (prefix_size_++ > 0) {
      left_ = left_ << 8U | byte;
      return;
    }
    flag_ = byte;
    if (flag_ == 1) placeholder_.give_up("a client sent a compressed request, which cannot be redacted");
    messages_->begin_message();
  }

  Placeholder& placeholder_;
  const std::unique_ptr<MessagesRedactor> messages_;
  unsigned prefix_size_ = 0;
  std::uint8_t flag_ = 0;
  std::uint64_t left_ = 0;
};

}  // namespace

std::unique_ptr<io::Redactor> grpc_redactor(Placeholder& placeholder, std::unique_ptr<MessagesRedactor> messages) {
  return std::make_unique<GrpcRedactor>(placeholder, std::move(messages));
}

std::unique_ptr<io::Redactor> Redaction::open(Origin origin) {
  if (origin == Origin::accepted) return std::make_unique<CallerRedactor>(*this, CallerRedactor::Comes::on_a_connection);
  return std::make_unique<Http2Redactor>(*this, std::make_unique<CallerRedactor>(*this, CallerRedactor::Comes::in_answers));
}

}  // namespace node::redaction

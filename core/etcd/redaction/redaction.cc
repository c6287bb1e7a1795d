#include "core/etcd/redaction/redaction.h"

#include <string>

#include "core/etcd/redaction/http1.h"
#include "core/etcd/redaction/http2.h"
#include "core/rpc/protocol.h"

namespace etcd::redaction {

namespace {

// What a caller sends, in the protocol that its first bytes name.
class CallerRedactor final : public MessagesRedactor {
 public:
  // The answers to a call of ours are a caller's bytes only in a reverse connection (docs/formats/peer.md), and then they are HTTP/2.
  enum class Comes : bool { on_a_connection, in_answers };
  CallerRedactor(Placeholder& placeholder, Comes comes) : placeholder_(placeholder), comes_(comes) {}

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
    if (protocol_ == rpc::Protocol::http2) inner_ = std::make_unique<Http2Redactor>(placeholder_);
    if (protocol_ != rpc::Protocol::http1 || comes_ == Comes::in_answers) return;
    inner_ = std::make_unique<Http1Redactor>(placeholder_);
    inner_->feed(opening_);
  }

  Placeholder& placeholder_;
  const Comes comes_;
  rpc::Protocol protocol_ = rpc::Protocol::undecided;
  std::string opening_;
  std::unique_ptr<io::Redactor> inner_;
};

}  // namespace

std::unique_ptr<io::Redactor> Redaction::open(Origin origin) {
  if (origin == Origin::accepted) return std::make_unique<CallerRedactor>(placeholder_, CallerRedactor::Comes::on_a_connection);
  return std::make_unique<Http2Redactor>(placeholder_, std::make_unique<CallerRedactor>(placeholder_, CallerRedactor::Comes::in_answers));
}

}  // namespace etcd::redaction

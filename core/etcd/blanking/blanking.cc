#include "core/etcd/blanking/blanking.h"

#include <string>

#include "core/etcd/blanking/http1.h"
#include "core/etcd/blanking/http2.h"
#include "core/rpc/protocol.h"

namespace etcd::blanking {

namespace {

// What a caller sends, in the protocol that its first bytes name.
class CallerBlanker final : public MessagesBlanker {
 public:
  // The answers to a call of ours are a caller's bytes only in a reverse connection (docs/formats/peer.md), and then they are HTTP/2.
  enum class Comes : bool { on_a_connection, in_answers };
  CallerBlanker(Filler& filler, Comes comes) : filler_(filler), comes_(comes) {}

  void feed(std::span<char> bytes) override {
    while (protocol_ == rpc::Protocol::undecided && !bytes.empty()) on_opening(take_byte(bytes));
    if (inner_ != nullptr) inner_->feed(bytes);
    // The member ends such a connection at its first byte, so it writes nothing of this again.
    else if (comes_ == Comes::on_a_connection) std::fill(bytes.begin(), bytes.end(), Filler::kLetter);
  }

 private:
  void on_opening(std::uint8_t byte) {
    opening_.push_back(static_cast<char>(byte));
    protocol_ = rpc::detect_protocol(opening_);
    if (protocol_ == rpc::Protocol::http2) inner_ = std::make_unique<Http2Blanker>(filler_);
    if (protocol_ != rpc::Protocol::http1 || comes_ == Comes::in_answers) return;
    inner_ = std::make_unique<Http1Blanker>(filler_);
    inner_->feed(opening_);
  }

  Filler& filler_;
  const Comes comes_;
  rpc::Protocol protocol_ = rpc::Protocol::undecided;
  std::string opening_;
  std::unique_ptr<io::Blanker> inner_;
};

}  // namespace

std::unique_ptr<io::Blanker> Blanking::open(Origin origin) {
  if (origin == Origin::accepted) return std::make_unique<CallerBlanker>(filler_, CallerBlanker::Comes::on_a_connection);
  return std::make_unique<Http2Blanker>(filler_, std::make_unique<CallerBlanker>(filler_, CallerBlanker::Comes::in_answers));
}

}  // namespace etcd::blanking

#include "io/sim/tls.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/text.h"

namespace io::sim::inline lockstep_internal {

namespace {

constexpr std::uint64_t kWorkMin = 100;  // microseconds, of one signature
constexpr std::uint64_t kWorkMax = 3'000;

enum class RecordKind : char { hello = 'h', certificate = 'c', data = 'd', alert = 'a', end = 'e' };

struct RecordHead {
  std::uint32_t size = 0;
  char kind = 0;
  std::array<char, 3> padding{};
  std::uint64_t checksum = 0;
};
static_assert(sizeof(RecordHead) == 16);
constexpr std::uint32_t kRecordBytesMax = 16U << 10U;

std::uint64_t checksum_of(RecordKind kind, std::string_view payload) {
  return base::mix64(base::hash64(payload), static_cast<std::uint64_t>(kind));
}

void append_record(std::string& to, RecordKind kind, std::string_view payload) {
  const RecordHead head{static_cast<std::uint32_t>(payload.size()), static_cast<char>(kind), {}, checksum_of(kind, payload)};
  to.append(reinterpret_cast<const char*>(&head), sizeof head).append(payload);
}

std::string to_line(const ModelCertificate& shown) {
  std::string line = shown.authority + "\n" + shown.certificate.common_name + "\n" + shown.certificate.serial;
  for (const std::string& name : shown.certificate.dns_names) line += "\n" + name;
  return line;
}

ModelCertificate from_line(std::string_view line) {
  const std::vector<std::string_view> fields = base::split(line, '\n');
  std::vector<std::string> parts(fields.begin(), fields.end());
  parts.resize(std::max<std::size_t>(parts.size(), 3));
  return {{parts[1], {parts.begin() + 3, parts.end()}, {}, parts[2]}, parts[0]};
}

class ModelSession final : public tls::Session {
 public:
  // `host` was dialled; empty: accepted.
  ModelSession(ModelCertificate own, Admission admission, std::string host)
      : own_(std::move(own)), admission_(std::move(admission)), host_(std::move(host)) {}

  Step handshake(std::string_view arrived) override {
    input_.append(arrived);
    if (!host_.empty() && !std::exchange(has_begun_, true)) {
      append_record(output_, RecordKind::hello, host_);
      return Step::more;
    }
    RecordKind kind{};
    std::string payload;
    while (next_record(kind, payload)) {
      if (kind == RecordKind::hello && host_.empty()) {
        server_name_ = payload;
        append_record(output_, RecordKind::certificate, to_line(own_));
      } else if (kind == RecordKind::certificate) {
        if (!verify(from_line(payload))) return Step::failed;
        if (!host_.empty()) append_record(output_, RecordKind::certificate, to_line(own_));
        return Step::done;
      } else {
        failure_ = kind == RecordKind::alert ? "remote error: tls: " + payload : "tls: unexpected message";
        return Step::failed;
      }
    }
    return failure_.empty() ? Step::more : Step::failed;
  }

  void attach(io::Stream& wire) override { wire_ = &wire; }

  Taken read(std::span<std::byte> into) override {
    Taken taken;
    while (taken.count < into.size()) {
      if (!plain_.empty()) {
        const std::size_t count = plain_.copy(reinterpret_cast<char*>(into.data()) + taken.count, into.size() - taken.count);
        plain_.erase(0, count);
        taken.count += count;
        continue;
      }
      RecordKind kind{};
      if (next_record(kind, plain_)) {
        if (kind == RecordKind::data) continue;
        if (kind == RecordKind::end) return {taken.count, Taken::Then::end};
        failure_ = "remote error: tls: " + std::exchange(plain_, {});
      }
      if (!failure_.empty()) return {taken.count, Taken::Then::failed};
      std::array<char, 4096> buffer{};
      const ReadResult read = wire_->read(std::as_writable_bytes(std::span(buffer)));
      input_.append(buffer.data(), read.count);
      if (read.count == 0) return {taken.count, read.finished ? Taken::Then::end : Taken::Then::wait};
    }
    taken.then = Taken::Then::more;
    return taken;
  }
  bool has_input() const override { return !plain_.empty() || !input_.empty(); }

  bool write(std::span<const std::byte> data) override {
    while (!data.empty()) {
      const std::size_t size = std::min<std::size_t>(data.size(), kRecordBytesMax);
      append_record(output_, RecordKind::data, base::as_text(data.first(size)));
      data = data.subspan(size);
    }
    return true;
  }
  void finish() override { append_record(output_, RecordKind::end, {}); }

  const Certificate& peer() const override { return peer_; }
  bool is_verified() const override { return is_verified_; }
  std::string server_name() const override { return server_name_; }

 private:
  // Returns false if the record is incomplete or corrupt.
  bool next_record(RecordKind& kind, std::string& payload) {
    RecordHead head;
    if (!failure_.empty() || input_.size() < sizeof head) return false;
    std::memcpy(&head, input_.data(), sizeof head);
    kind = static_cast<RecordKind>(head.kind);
    if (head.size <= kRecordBytesMax && input_.size() < sizeof head + head.size) return false;
    const std::string_view body = std::string_view(input_).substr(sizeof head, std::min(head.size, kRecordBytesMax));
    if (head.size > kRecordBytesMax || checksum_of(kind, body) != head.checksum) {
      failure_ = "tls: bad record MAC";
      append_record(output_, RecordKind::alert, "bad record MAC");
      return false;
    }
    payload.assign(body);
    input_.erase(0, sizeof head + head.size);
    return true;
  }

  bool verify(const ModelCertificate& shown) {
    peer_ = shown.certificate;
    base::Status good = shown.authority == own_.authority
                            ? base::Status()
                            : base::Status(base::fail(base::Code::invalid, "x509: certificate signed by unknown authority"));
    if (good && !host_.empty()) good = check_host(peer_, host_);
    if (good) good = admit(peer_, admission_);
    is_verified_ = good.has_value();
    if (is_verified_) return true;
    failure_ = good.error().detail;
    append_record(output_, RecordKind::alert, "bad certificate");
    return false;
  }

  const ModelCertificate own_;
  const Admission admission_;
  const std::string host_;
  bool has_begun_ = false;
  std::string input_;  // records
  std::string plain_;  // the unread plaintext of the last record
  io::Stream* wire_ = nullptr;
  Certificate peer_;
  bool is_verified_ = false;
  std::string server_name_;
};

}  // namespace

ModelTrust::ModelTrust(const io::World& world, ModelCertificate own, Admission admission, std::uint32_t exchanged_per_million)
    : world_(world), own_(std::move(own)), admission_(std::move(admission)), exchanged_per_million_(exchanged_per_million) {}

base::Status ModelTrust::simulate_handshake_work() {
  const std::uint64_t number = handshakes_++;
  const std::uint64_t time = kWorkMin + below(world_.random.draw("tls-work", {number}), kWorkMax - kWorkMin);
  world_.disk.rest(std::chrono::microseconds(time));
  if (below(world_.random.draw("tls-exchanged", {number}), 1'000'000) >= exchanged_per_million_) return {};
  return base::fail(base::Code::invalid, "tls: private key does not match public key");
}

base::Result<std::unique_ptr<tls::Session>> ModelTrust::accept(tls::Complaints& /*complaints*/) {
  if (base::Status worked = simulate_handshake_work(); !worked) return base::fail(worked.error());
  return std::make_unique<ModelSession>(own_, admission_, "");
}

base::Result<std::unique_ptr<tls::Session>> ModelTrust::dial(const std::string& host, tls::Complaints& /*complaints*/) {
  if (base::Status worked = simulate_handshake_work(); !worked) return base::fail(worked.error());
  return std::make_unique<ModelSession>(own_, admission_, host);
}

base::Status ModelTrust::let_in(const tls::Session& session, const std::string& /*caller*/) {
  return session.is_verified() ? base::Status() : base::Status(base::fail(base::Code::invalid, "tls: client didn't provide a certificate"));
}

}  // namespace io::sim

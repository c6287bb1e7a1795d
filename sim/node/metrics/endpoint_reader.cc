#include "sim/node/metrics/endpoint_reader.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "sim/node/client/http_response.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr base::Duration kEndpointTimeout = std::chrono::seconds(5);

}  // namespace

EndpointReader::EndpointReader(const io::World& world, const ClientSetting& setting, std::vector<MetricsLine> lines, EndpointChecker& judge)
    : world_(world), setting_(setting), judge_(judge), lines_(lines.begin(), lines.end()) {}

void EndpointReader::on_timer() {
  if (stream_ != nullptr) return end(OperationEnd::unknown, "timed out");
  if (lines_.empty()) return;
  const base::Instant due(lines_.front().at);
  if (world_.clock.now() < due) return world_.clock.arm(timer_, due);
  send_request();
}

void EndpointReader::send_request() {
  const MetricsLine& line = lines_.front();
  if (setting_.listener != nullptr) setting_.listener->on_asked({setting_.client, line.number}, to_text(line));
  machine_ = line.machine % static_cast<std::uint32_t>(setting_.servers.size());
  life_ = judge_.life(machine_);
  question_ = "GET " + line.path + " HTTP/1.1\r\nHost: m\r\nConnection: close\r\n\r\n";
  asked_at_ = world_.clock.now();
  sent_ = 0;
  received_.clear();
  stream_ = world_.network.connect(setting_.servers[machine_], *this);
  world_.clock.arm(timer_, world_.clock.now() + kEndpointTimeout);
}

void EndpointReader::on_writable() {
  if (is_over_) return;
  sent_ += stream_->write(base::as_bytes(std::string_view(question_).substr(sent_)));
}

void EndpointReader::on_readable() {
  if (is_over_) return;
  std::array<char, 64U << 10U> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init): it is read into
  const io::ReadResult result = stream_->read(std::as_writable_bytes(std::span(buffer)));
  received_.append(buffer.data(), result.count);
  if (!result.finished) return;
  HttpResponseReader page;
  page.take(received_);
  if (!page.is_whole() || !received_.empty()) return end(OperationEnd::refused, "incomplete response");
  const MetricsLine& line = lines_.front();
  judge_.on_page({machine_, life_, line.path, page.status(), page.body()},
                 Subject{OperationName{setting_.client, line.number}, {}, {}, {}});
  end(OperationEnd::answered, "status " + std::to_string(page.status()) + ", " + std::to_string(page.body().size()) + " bytes");
}

// The stream may be the caller, so it is destroyed in a later turn.
void EndpointReader::end(OperationEnd how, const std::string& what) {
  if (std::exchange(is_over_, true)) return;
  const std::string wanted = "a response to GET " + lines_.front().path;
  setting_.waits().report({.member = machine_, .what = wanted, .waited = world_.clock.now() - asked_at_});
  if (setting_.listener != nullptr) setting_.listener->on_ended({setting_.client, lines_.front().number}, how, what);
  timer_.disarm();
  world_.loop.at_end_of_turn(hook_);
}

void EndpointReader::on_end_of_turn() {
  is_over_ = false;
  stream_.reset();
  lines_.pop_front();
  if (!lines_.empty()) world_.clock.arm(timer_, std::max(base::Instant(lines_.front().at), world_.clock.now()));
}

}  // namespace sim

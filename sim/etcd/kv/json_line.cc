// sim/etcd/kv/json_line.cc: a connection to the JSON gateway, with one request at a time (behaviour reference §10.3).
#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/text.h"
#include "sim/etcd/kv/request_line.h"
#include "sim/etcd/text/json_text.h"
#include "sim/node/client/http_response.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

struct JsonPath {
  std::string_view call;
  std::string_view path;
};
constexpr JsonPath kJsonPaths[] = {
    {"/etcdserverpb.KV/Put", "/v3/kv/put"},
    {"/etcdserverpb.KV/Range", "/v3/kv/range"},
    {"/etcdserverpb.KV/DeleteRange", "/v3/kv/deleterange"},
    {"/etcdserverpb.KV/Txn", "/v3/kv/txn"},
    {"/etcdserverpb.KV/Compact", "/v3/kv/compaction"},
    {"/etcdserverpb.Maintenance/HashKV", "/v3/maintenance/hashkv"},
    {"/etcdserverpb.Maintenance/MoveLeader", "/v3/maintenance/transfer-leadership"},
};

std::string_view json_path_of(std::string_view call) {
  const auto* const found =
      std::find_if(std::begin(kJsonPaths), std::end(kJsonPaths), [call](const JsonPath& one) { return one.call == call; });
  ASSERT(found != std::end(kJsonPaths));
  return found->path;
}

std::string as_chunks(std::string_view body, std::size_t chunk_bytes) {
  std::string out;
  for (; !body.empty(); body.remove_prefix(std::min(chunk_bytes, body.size()))) {
    const std::string_view chunk = body.substr(0, chunk_bytes);
    out.append(base::hex(chunk.size())).append("\r\n").append(chunk).append("\r\n");
  }
  return out + "0\r\n\r\n";
}

// The status for an HTTP error whose body is not a JSON error.
rpc::Status status_of(int http_status, const std::string& body) {
  const std::string text = "HTTP " + std::to_string(http_status) + ": " + body;
  if (http_status == 408 || http_status == 503 || http_status == 504) return {rpc::StatusCode::unavailable, text};
  if (http_status == 413 || http_status == 429) return {rpc::StatusCode::resource_exhausted, text};
  return {rpc::StatusCode::internal, text};
}

rpc::Status status_in(int http_status, const std::string& body) {
  const nlohmann::json said = nlohmann::json::parse(body, nullptr, false);
  if (!said.is_object() || !said.contains("code") || !said["code"].is_number_integer()) return status_of(http_status, body);
  return {static_cast<rpc::StatusCode>(said["code"].get<int>()), said.value("message", std::string())};
}

class JsonRequestLine final : public RequestLine, private io::StreamHandler {
 public:
  JsonRequestLine(const io::World& world, const io::Address& address, rpc::ChannelListener& listener)
      : world_(world), listener_(listener), stream_(world.network.connect(address, *this)) {}

  bool is_closed() const override { return is_closed_; }

  void ask(const WireRequest& request, base::Instant deadline, rpc::ClientCall& call) override {
    ASSERT(call_ == nullptr);
    call_ = &call;
    if (is_closed_) return world_.loop.on_next_turn(hook_);
    method_ = &method_at(request.path);
    answer_ = {};
    const auto draw = [this](std::string_view what, std::uint64_t bound) {
      return io::below(world_.random.draw(what, {static_cast<std::uint64_t>(world_.clock.now().since_start().count())}), bound);
    };
    const std::string json =
        to_json_text(*method_->input_type(), request.bytes, static_cast<unsigned>(draw("json-spelling", kJsonSpellings)));
    const bool is_chunked = draw("json-chunked", 4) == 0;
    const bool asks_first = draw("json-asks-first", 8) == 0;
    // The member's timeout is slightly shorter than the client's, so that the client receives the member's error.
    const auto patience = std::chrono::duration_cast<std::chrono::milliseconds>((deadline - world_.clock.now()) * 3 / 4);
    output_ = "POST " + std::string(json_path_of(request.path)) +
              " HTTP/1.1\r\nHost: member\r\nGrpc-Timeout: " + std::to_string(patience.count()) + "m\r\n" +
              (asks_first ? "Expect: 100-continue\r\n" : "") +
              (is_chunked ? "Transfer-Encoding: chunked" : "Content-Length: " + std::to_string(json.size())) + "\r\n\r\n";
    (asks_first ? held_body_ : output_) += is_chunked ? as_chunks(json, 1 + json.size() / 3) : json;
    world_.clock.arm(timer_, deadline);
    flush();
  }

 private:
  void flush() {
    if (!output_.empty()) output_.erase(0, stream_->write(base::as_bytes(output_)));
  }

  void on_writable() override {
    if (!std::exchange(is_connected_, true)) listener_.on_connected();
    flush();
  }
  void on_readable() override {
    std::array<std::byte, 4096> buffer;
    const io::ReadResult read = stream_->read(buffer);
    input_.append(base::as_text(std::span(buffer).first(read.count)));
    take_answer();
    if (read.finished && !is_closed_) close("the member has closed the connection");
  }
  void on_closed(const base::Error& why) override { close(why.detail); }
  void on_timer() {
    // A late response would be confused with the response to the next request.
    is_closed_ = true;
    std::exchange(call_, nullptr)->on_status({rpc::StatusCode::deadline_exceeded, "context deadline exceeded"});
  }
  void on_end_of_turn() { std::exchange(call_, nullptr)->on_status({rpc::StatusCode::unavailable, "the connection is closed"}); }

  void close(const std::string& why) {
    is_closed_ = true;
    timer_.disarm();
    if (call_ != nullptr) std::exchange(call_, nullptr)->on_status({rpc::StatusCode::unavailable, why});
    listener_.on_disconnected({base::Code::io, why});
  }

  void take_answer() {
    if (call_ == nullptr) return;
    answer_.take(input_);
    if (answer_.received_continue()) output_ += std::exchange(held_body_, {});
    flush();
    if (!answer_.is_whole() && !answer_.is_malformed()) return;
    // The member might read the next request as the body that the client withheld.
    is_closed_ = is_closed_ || !held_body_.empty();
    timer_.disarm();
    deliver_response(*std::exchange(call_, nullptr));
  }

  void deliver_response(rpc::ClientCall& call) {
    const std::string body = std::move(answer_.body());
    if (answer_.is_malformed()) return call.on_status({rpc::StatusCode::internal, "the response is not valid HTTP"});
    if (answer_.status() != 200) return call.on_status(status_in(answer_.status(), body));
    const std::optional<std::string> message = from_json_text(*method_->output_type(), body);
    if (!message)
      return call.on_status(
          {rpc::StatusCode::internal, "the response is not a valid " + std::string(method_->output_type()->name()) + ": " + body});
    call.on_message(*message);
    call.on_status({});
  }

  const io::World& world_;
  rpc::ChannelListener& listener_;
  bool is_connected_ = false;
  bool is_closed_ = false;
  rpc::ClientCall* call_ = nullptr;                             // null while no request is in flight
  const google::protobuf::MethodDescriptor* method_ = nullptr;  // the method of the latest request
  std::string output_;
  std::string held_body_;  // held until the member sends 100 Continue
  std::string input_;
  HttpResponseReader answer_;
  const std::unique_ptr<io::Stream> stream_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace

std::unique_ptr<RequestLine> make_json_line(const io::World& world, const io::Address& address, rpc::ChannelListener& listener) {
  return std::make_unique<JsonRequestLine>(world, address, listener);
}

}  // namespace sim::etcd

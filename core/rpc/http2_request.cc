#include "core/rpc/http2_request.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "core/base/number.h"
#include "core/base/release.h"
#include "core/base/text.h"
#include "core/rpc/http_syntax.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::size_t kLineBytes = 4;  // HTTP/1's overhead per header, so that both versions have the same limit
// HTTP/2 forbids connection-specific headers (RFC 9113 §8.2.2).
constexpr std::array<std::string_view, 5> kForbidden = {"connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"};

bool is_capital(char c) { return c >= 'A' && c <= 'Z'; }

}  // namespace

void Http2Request::refuse(int status, std::string_view why) {
  refusal_ = http_refusal(status, why);
  // The headers remain, because those of the response depend on them.
  if (!host_.empty() && !request_.header("host")) request_.headers.push_back({"host", host_});
  base::release(request_.body);
}

// --- the head ---------------------------------------------------------------------------------------

void Http2Request::on_header(std::string_view name, std::string_view value) {
  // This is how etcd recognizes gRPC, even in an otherwise invalid request.
  if (may_be_call_ && name == "content-type" && value.find("application/grpc") != std::string_view::npos) {
    is_for_grpc_ = true;
    request_ = {};
  }
  if (is_for_grpc_ || refusal_) return;
  head_bytes_ += name.size() + value.size() + kLineBytes;
  if (head_bytes_ > limits_.head_bytes_max) return refuse(431, "headers exceed " + std::to_string(limits_.head_bytes_max) + " bytes");
  if (std::any_of(value.begin(), value.end(), is_control)) return refuse(400, "invalid control character");
  if (name.starts_with(':')) return on_pseudo_header(name, value);
  if (++header_count_ > limits_.header_count_max) return refuse(431, "more than " + std::to_string(limits_.header_count_max) + " headers");
  if (!is_token(name) || std::any_of(name.begin(), name.end(), is_capital)) return refuse(400, "missing or invalid header name");
  const bool is_forbidden = std::find(kForbidden.begin(), kForbidden.end(), name) != kForbidden.end();
  if (is_forbidden || (name == "te" && value != "trailers"))
    return refuse(400, "header " + std::string(name) + " is not allowed in HTTP/2");
  if (name == "host") return on_host(value);
  request_.headers.push_back({std::string(name), std::string(value)});
}

// Each at most once, and before all headers (RFC 9113 §8.3).
void Http2Request::on_pseudo_header(std::string_view name, std::string_view value) {
  if (header_count_ > 0) return refuse(400, "pseudo-header after a regular header");
  if (name == ":authority") return on_host(value);
  std::string* const place = name == ":method" ? &request_.method : name == ":path" ? &target_ : name == ":scheme" ? &scheme_ : nullptr;
  if (place == nullptr || !place->empty()) return refuse(400, "unknown or duplicate pseudo-header");
  *place = value;
}

// A client may send both :authority and Host, but they must agree.
void Http2Request::on_host(std::string_view value) {
  if (!host_.empty() && value != host_) return refuse(400, "conflicting Host and :authority headers");
  host_ = value;
}

void Http2Request::on_headers_end() {
  if (is_for_grpc_ || refusal_) return;
  if (!is_token(request_.method)) return refuse(400, "invalid method");
  std::string target_host;  // ignored: in HTTP/2 only :authority and Host name the host
  if (const std::string_view wrong = read_target(target_, request_, target_host); !wrong.empty()) return refuse(400, wrong);
  if (!is_host(host_)) return refuse(400, "malformed Host header");
  if (!host_.empty()) request_.headers.push_back({"host", host_});
  if (const std::optional<std::string_view> expected = request_.header("expect")) {
    if (base::lower(*expected) != "100-continue") return refuse(417, "only Expect: 100-continue is supported");
    waits_for_continue_ = true;
  }
  on_length();
}

void Http2Request::on_length() {
  for (const HttpHeader& one : request_.headers) {
    if (one.name != "content-length") continue;
    const std::optional<std::uint64_t> length = base::parse_number<std::uint64_t>(one.value);
    if (length_ || !length) return refuse(400, "malformed Content-Length header");
    length_ = length;
  }
  if (length_.value_or(0) > limits_.body_bytes_max) on_too_large();
}

// --- the body ---------------------------------------------------------------------------------------

void Http2Request::on_data(std::string_view bytes) {
  if (refusal_) return;
  if (bytes.size() > limits_.body_bytes_max - request_.body.size()) return on_too_large();
  request_.body.append(bytes);
}

void Http2Request::on_too_large() { refuse(413, "request body exceeds " + std::to_string(limits_.body_bytes_max) + " bytes"); }

void Http2Request::on_end() {
  if (!refusal_ && length_ && *length_ != request_.body.size()) refuse(400, "body length does not match Content-Length");
}

bool Http2Request::take_continue() { return std::exchange(waits_for_continue_, false) && !refusal_ && request_.body.empty(); }

}  // namespace rpc

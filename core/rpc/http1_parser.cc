#include "core/rpc/http1_parser.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/base/release.h"
#include "core/base/text.h"
#include "core/rpc/http_syntax.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::size_t kChunkLineBytesMax = 256;  // a number, and extensions that nobody uses

// In a list such as that of Connection.
bool has_option(std::string_view list, std::string_view option) {
  while (!list.empty()) {
    const std::string_view one = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), one.size() + 1));
    if (base::lower(base::trimmed(one, " \t")) == option) return true;
  }
  return false;
}

}  // namespace

void Http1Parser::feed(std::string_view& bytes) {
  while (!bytes.empty() && stage_ != Stage::done && stage_ != Stage::refused) {
    if (stage_ == Stage::body || stage_ == Stage::chunk_data) {
      take_body(bytes);
    } else if (take_line(bytes)) {
      on_line();
      line_.clear();
    }
  }
}

void Http1Parser::reset() {
  ASSERT(stage_ == Stage::done);
  stage_ = Stage::request_line;
  has_empty_line_ = false;
  head_bytes_ = 0;
  header_count_ = 0;
  waits_for_continue_ = false;
  discard();
}

// An assignment alone would keep the buffers.
void Http1Parser::discard() {
  const HttpRequest freed = std::exchange(request_, {});
  base::release(line_);
}

void Http1Parser::refuse(int status, std::string_view why) {
  stage_ = Stage::refused;
  refusal_ = http_refusal(status, why);
  base::release(request_.body);  // The headers remain, because those of the response depend on them.
  base::release(line_);
}

bool Http1Parser::take_continue() {
  const bool is_at_body = stage_ == Stage::body || (stage_ == Stage::chunk_size && line_.empty());
  return std::exchange(waits_for_continue_, false) && is_at_body && request_.body.empty();
}

// True: line_ is whole. Byte by byte, so that garbage is refused where it stands and not where its line ends.
bool Http1Parser::take_line(std::string_view& bytes) {
  const bool is_chunk = stage_ == Stage::chunk_size || stage_ == Stage::chunk_end;
  while (!bytes.empty()) {
    const char c = bytes.front();
    bytes.remove_prefix(1);
    if (!is_chunk && ++head_bytes_ > limits_.head_bytes_max) {
      refuse(431, "headers exceed " + std::to_string(limits_.head_bytes_max) + " bytes");
      return false;
    }
    if (std::exchange(has_cr_, false)) {
      if (c == '\n') return true;
      refuse(400, "CR not followed by LF");
      return false;
    }
    if (c == '\r') {
      has_cr_ = true;
    } else if (is_control(c)) {
      refuse(400, c == '\n' ? "line ends with LF instead of CRLF" : "invalid control character");
      return false;
    } else if (is_chunk && line_.size() == kChunkLineBytesMax) {
      refuse(400, "chunk header line too long");
      return false;
    } else {
      line_ += c;
    }
  }
  return false;
}

void Http1Parser::take_body(std::string_view& bytes) {
  const std::size_t count = std::min<std::uint64_t>(bytes.size(), body_left_);
  request_.body.append(bytes.substr(0, count));
  bytes.remove_prefix(count);
  body_left_ -= count;
  if (body_left_ == 0) stage_ = stage_ == Stage::body ? Stage::done : Stage::chunk_end;
}

void Http1Parser::on_line() {
  switch (stage_) {
    case Stage::request_line:
      // Some clients of old end a body with one too many (RFC 9112 §2.2).
      if (line_.empty() && !std::exchange(has_empty_line_, true)) return;
      return on_request_line();
    case Stage::headers: return line_.empty() ? on_head() : on_header(true);
    case Stage::chunk_size: return on_chunk_size();
    case Stage::chunk_end:
      if (!line_.empty()) return refuse(400, "chunk is longer than its declared size");
      stage_ = Stage::chunk_size;
      return;
    case Stage::trailers:
      if (!line_.empty()) return on_header(false);
      stage_ = Stage::done;
      return;
    case Stage::body:
    case Stage::chunk_data:
    case Stage::done:
    case Stage::refused: break;
  }
  ASSERT(false && "no lines are read here");
}

// --- the head ---------------------------------------------------------------------------------------

// `METHOD SP target SP HTTP/1.x` (RFC 9112 §3).
void Http1Parser::on_request_line() {
  const std::string_view line = line_;
  const std::size_t first = line.find(' ');
  const std::size_t last = line.rfind(' ');
  if (first == std::string_view::npos || first == last) return refuse(400, "malformed request line");
  const std::string_view method = line.substr(0, first);
  const std::string_view version = line.substr(last + 1);
  if (!is_token(method)) return refuse(400, "invalid method");
  if (version != "HTTP/1.1" && version != "HTTP/1.0") {
    return version.starts_with("HTTP/") ? refuse(505, "unsupported protocol version; use HTTP/1.1") : refuse(400, "malformed HTTP version");
  }
  request_.method = method;
  request_.is_1_1 = version == "HTTP/1.1";
  stage_ = Stage::headers;
  const std::string_view wrong = read_target(line.substr(first + 1, last - first - 1), request_, target_host_);
  if (!wrong.empty()) refuse(400, wrong);
}

// `name: value`. A line that begins with a space would go on with the one before; nobody may do that any more (RFC 9112 §5.2).
void Http1Parser::on_header(bool is_kept) {
  const std::string_view line = line_;
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos || !is_token(line.substr(0, colon))) return refuse(400, "missing or invalid header name");
  if (++header_count_ > limits_.header_count_max) return refuse(431, "more than " + std::to_string(limits_.header_count_max) + " headers");
  if (is_kept) request_.headers.push_back({base::lower(line.substr(0, colon)), std::string(base::trimmed(line.substr(colon + 1), " \t"))});
}

void Http1Parser::on_head() {
  const auto host_count = std::count_if(request_.headers.begin(), request_.headers.end(), [](const HttpHeader& one) { return one.name == "host"; });
  if (host_count == 0 && request_.is_1_1) return refuse(400, "missing required Host header");
  if (host_count > 1) return refuse(400, "too many Host headers");
  if (!is_host(request_.header("host").value_or(""))) return refuse(400, "malformed Host header");
  if (!target_host_.empty()) {  // it replaces the header (RFC 9112 §3.2.2)
    std::erase_if(request_.headers, [](const HttpHeader& one) { return one.name == "host"; });
    request_.headers.push_back({"host", std::exchange(target_host_, {})});
  }
  bool closes = false;
  bool stays = request_.is_1_1;
  for (const HttpHeader& one : request_.headers) {
    if (one.name != "connection") continue;
    closes = closes || has_option(one.value, "close");
    stays = stays || has_option(one.value, "keep-alive");
  }
  keeps_alive_ = stays && !closes;
  if (const std::optional<std::string_view> expected = request_.header("expect"); expected && request_.is_1_1) {
    if (base::lower(*expected) != "100-continue") return refuse(417, "only Expect: 100-continue is supported");
    waits_for_continue_ = true;
  }
  on_framing();
}

// How long the body is: by one header, said once, and in the one way that everybody understands alike (RFC 9112 §6.3).
void Http1Parser::on_framing() {
  std::vector<std::string_view> lengths, codings;
  for (const HttpHeader& one : request_.headers) {
    if (one.name == "content-length") lengths.push_back(one.value);
    if (one.name == "transfer-encoding") codings.push_back(one.value);
  }
  if (!codings.empty()) {
    if (!lengths.empty()) return refuse(400, "both Content-Length and Transfer-Encoding are set");
    if (!request_.is_1_1) return refuse(400, "Transfer-Encoding is not allowed in HTTP/1.0");
    if (codings.size() > 1 || base::lower(codings[0]) != "chunked") return refuse(501, "only Transfer-Encoding: chunked is supported");
    stage_ = Stage::chunk_size;
    return;
  }
  if (lengths.empty()) {
    stage_ = Stage::done;
    return;
  }
  const std::optional<std::uint64_t> length = base::parse_number<std::uint64_t>(lengths[0]);
  if (lengths.size() > 1 || !length) return refuse(400, "malformed Content-Length header");
  on_body_size(*length, *length == 0 ? Stage::done : Stage::body);
}

// --- the body ---------------------------------------------------------------------------------------

// More of it is to come. Refused before it has come.
void Http1Parser::on_body_size(std::uint64_t size, Stage next) {
  if (size > limits_.body_bytes_max - request_.body.size()) {
    return refuse(413, "request body exceeds " + std::to_string(limits_.body_bytes_max) + " bytes");
  }
  body_left_ = size;
  stage_ = next;
}

// What stands behind a semicolon means nothing to us.
void Http1Parser::on_chunk_size() {
  const std::optional<std::uint64_t> size = base::parse_number<std::uint64_t>(std::string_view(line_).substr(0, line_.find(';')), 16);
  if (!size) return refuse(400, "invalid chunk size");
  on_body_size(*size, *size == 0 ? Stage::trailers : Stage::chunk_data);
}

}  // namespace rpc

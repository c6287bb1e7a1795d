#include "sim/node/client/http_response.h"

#include <algorithm>
#include <optional>

#include "core/base/number.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kLineEnd = "\r\n";

// Moves the input up to and including `end` to `out`. Returns false if `end` has not arrived yet.
bool take_up_to(std::string_view end, std::string& input, std::string& out) {
  const std::size_t at = input.find(end);
  if (at == std::string::npos) return false;
  out = input.substr(0, at + end.size());
  input.erase(0, out.size());
  return true;
}

}  // namespace

void HttpResponseReader::take(std::string& input) {
  while (step(input)) {
  }
}

std::string_view HttpResponseReader::header(std::string_view name) const {
  const std::string begin = std::string(kLineEnd).append(name).append(": ");
  const std::size_t at = head_.find(begin);
  if (at == std::string::npos) return {};
  const std::string_view rest = std::string_view(head_).substr(at + begin.size());
  return rest.substr(0, rest.find(kLineEnd));
}

bool HttpResponseReader::step(std::string& input) {
  std::string line;
  switch (stage_) {
    case Stage::head:
      if (!take_up_to("\r\n\r\n", input, head_)) return false;
      on_head();
      return true;
    case Stage::body:
    case Stage::chunk: {
      const std::size_t count = std::min(left_, input.size());
      body_.append(input, 0, count);
      input.erase(0, count);
      left_ -= count;
      if (left_ == 0) stage_ = stage_ == Stage::body ? Stage::whole : Stage::chunk_end;
      return left_ == 0;
    }
    case Stage::chunk_size: {
      if (!take_up_to(kLineEnd, input, line)) return false;
      line.resize(line.size() - kLineEnd.size());
      const std::optional<std::size_t> size = base::parse_number<std::size_t>(line, 16);
      left_ = size.value_or(0);
      stage_ = !size ? Stage::malformed : left_ > 0 ? Stage::chunk : Stage::last_line;
      return true;
    }
    case Stage::chunk_end:
    case Stage::last_line:
      if (!take_up_to(kLineEnd, input, line)) return false;
      stage_ = line != kLineEnd ? Stage::malformed : stage_ == Stage::chunk_end ? Stage::chunk_size : Stage::whole;
      return true;
    case Stage::whole:
    case Stage::malformed: break;
  }
  return false;
}

void HttpResponseReader::on_head() {
  constexpr std::string_view kBegin = "HTTP/1.1 ";
  constexpr std::size_t kStatusDigits = 3;
  const bool is_http = head_.starts_with(kBegin) || head_.starts_with("HTTP/1.0 ");
  const std::optional<int> status = is_http ? base::parse_number<int>(head_.substr(kBegin.size(), kStatusDigits)) : std::nullopt;
  if (status == 100) {
    received_continue_ = true;
    return;
  }
  status_ = status.value_or(0);
  const std::optional<std::size_t> length = base::parse_number<std::size_t>(header("Content-Length"));
  if (status == 101) stage_ = Stage::whole;
  else if (status && header("Transfer-Encoding") == "chunked") stage_ = Stage::chunk_size;
  else stage_ = status && length ? Stage::body : Stage::malformed;
  if (stage_ == Stage::body) left_ = *length;
}

}  // namespace sim

#include "sim/node/client/http_response.h"

#include <algorithm>
#include <charconv>

#include "sim/node/client/line_words.h"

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
      const std::from_chars_result read = std::from_chars(line.data(), line.data() + line.size(), left_, 16);
      const bool is_number = read.ec == std::errc() && read.ptr == kLineEnd;
      stage_ = !is_number ? Stage::malformed : left_ > 0 ? Stage::chunk : Stage::last_line;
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
  int status = 0;
  const bool is_http = head_.starts_with(kBegin) || head_.starts_with("HTTP/1.0 ");
  const bool has_status = is_http && parse_decimal(std::string_view(head_).substr(kBegin.size(), kStatusDigits), status);
  if (status == 100) {
    received_continue_ = true;
    return;
  }
  status_ = status;
  if (status == 101) stage_ = Stage::whole;
  else if (has_status && header("Transfer-Encoding") == "chunked") stage_ = Stage::chunk_size;
  else stage_ = has_status && parse_decimal(header("Content-Length"), left_) ? Stage::body : Stage::malformed;
}

}  // namespace sim

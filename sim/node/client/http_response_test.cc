#include "sim/node/client/http_response.h"

#include <doctest/doctest.h>

namespace sim {

namespace {

// Parses byte by byte. The result shows the unconsumed input after a `|`.
std::string read_bytewise(std::string_view bytes) {
  HttpResponseReader answer;
  std::string input;
  for (const char byte : bytes) {
    input += byte;
    answer.take(input);
  }
  if (answer.is_malformed()) return "malformed";
  return std::to_string(answer.status()) + " " + answer.body() + (answer.is_whole() ? "|" + input : "...");
}

}  // namespace

TEST_CASE("an HTTP response ends where its framing ends") {
  const std::string chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  CHECK_EQ(read_bytewise("HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nnonext"), "404 no|next");
  CHECK_EQ(read_bytewise("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"), "200 |");
  CHECK_EQ(read_bytewise("HTTP/1.1 101 Switching Protocols\r\n\r\nframes"), "101 |frames");
  CHECK_EQ(read_bytewise(chunked + "1\r\na\r\nb\r\nbcdefghijkl\r\n0\r\n\r\nnext"), "200 abcdefghijkl|next");
  CHECK_EQ(read_bytewise(chunked + "5\r\nab"), "200 ab...");
  CHECK_EQ(read_bytewise(chunked + "1\r\nab\r\n"), "malformed");
  CHECK_EQ(read_bytewise(chunked + "1x\r\n"), "malformed");
  CHECK_EQ(read_bytewise("HTTP/1.1 200 OK\r\n\r\n"), "malformed");
  CHECK_EQ(read_bytewise("SSH-2.0\r\nContent-Length: 0\r\n\r\n"), "malformed");
}

}  // namespace sim

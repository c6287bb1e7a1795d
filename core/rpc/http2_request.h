// core/rpc/http2_request.h: a request for a page, from the headers and the data of an HTTP/2 stream (RFC 9113 §8).
//
// As strict as http1_parser.h, and a page finds the same in it: what HTTP/2 calls :authority is the header `host`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/rpc/http.h"

namespace rpc {

class Http2Request {
 public:
  // `may_be_call`: one with the content type of a call asks for no page.
  Http2Request(const HttpLimits& limits, bool may_be_call) : limits_(limits), may_be_call_(may_be_call) {}

  // In this order. What follows a refusal changes nothing.
  void on_header(std::string_view name, std::string_view value);
  void on_headers_end();
  void on_data(std::string_view bytes);
  void on_end();

  // No page is asked for: the content type is that of a call. Nothing else of the request is kept.
  bool is_for_grpc() const { return is_for_grpc_; }
  // What the client is told instead of an answer.
  const std::optional<HttpResponse>& refusal() const { return refusal_; }
  // Requires: on_end() was called, and it is not refused.
  const HttpRequest& request() const { return request_; }
  bool is_head() const { return request_.method == "HEAD"; }  // refused or not
  // True once for a client that sends its body when it is told to (Expect: 100-continue).
  bool take_continue();
  std::size_t size() const { return head_bytes_ + request_.body.size(); }
  std::string take_body() { return std::exchange(request_.body, {}); }

 private:
  void on_pseudo_header(std::string_view name, std::string_view value);
  void on_host(std::string_view value);
  void on_length();
  void on_too_large();
  void refuse(int status, std::string_view why);

  const HttpLimits& limits_;
  const bool may_be_call_;
  bool is_for_grpc_ = false;
  std::optional<HttpResponse> refusal_;
  HttpRequest request_;
  std::string target_;
  std::string scheme_;
  std::string host_;
  std::size_t head_bytes_ = 0;
  std::size_t header_count_ = 0;         // without pseudo-headers
  std::optional<std::uint64_t> length_;  // of the body, if the client has said so
  bool waits_for_continue_ = false;
};

}  // namespace rpc

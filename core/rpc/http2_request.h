// core/rpc/http2_request.h: builds an HttpRequest from the headers and data of an HTTP/2 stream (RFC 9113 §8).
//
// It is as strict as http1_parser.h, and handlers see the same request: :authority becomes the header `host`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/rpc/http.h"

namespace rpc::inline lockstep_internal {

class Http2Request {
 public:
  // With `may_be_call`, a request with a gRPC content type is not treated as plain HTTP (is_for_grpc()).
  Http2Request(const HttpLimits& limits, bool may_be_call) : limits_(limits), may_be_call_(may_be_call) {}

  // Call these in order. After a refusal they have no effect.
  void on_header(std::string_view name, std::string_view value);
  void on_headers_end();
  void on_data(std::string_view bytes);
  void on_end();

  // Whether the request has a gRPC content type. If so, nothing else of it is stored.
  bool is_for_grpc() const { return is_for_grpc_; }
  // The error response, if the request is invalid.
  const std::optional<HttpResponse>& refusal() const { return refusal_; }
  // Before on_end(), or after a refusal, this has only what has been read of the request.
  const HttpRequest& request() const { return request_; }
  bool is_head() const { return request_.method == "HEAD"; }  // refused or not
  // Returns true once if the client waits for `100 Continue` before it sends the body.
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
  std::optional<std::uint64_t> length_;  // the Content-Length, if there is one
  bool waits_for_continue_ = false;
};

}  // namespace rpc

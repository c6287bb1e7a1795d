// core/rpc/test_responses.h: decodes the responses that a RawClient (test_programs.h) has received, for tests.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/rpc/h2.h"
#include "core/rpc/test_programs.h"

namespace rpc::testing {

using HeaderList = std::vector<std::pair<std::string, std::string>>;

// The headers and trailers of all responses. HPACK is stateful, so they are decoded in order of arrival.
inline std::vector<HeaderList> answer_headers(const RawClient& client) {
  nghttp2_hd_inflater* inflater = nullptr;
  REQUIRE_EQ(nghttp2_hd_inflate_new(&inflater), 0);
  std::vector<HeaderList> all;
  for (const Frame& frame : client.frames(kHeaders)) {
    HeaderList& headers = all.emplace_back();
    std::string_view rest = frame.payload;
    for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
      nghttp2_nv field;
      const ssize_t taken = nghttp2_hd_inflate_hd2(inflater, &field, &flags, h2_bytes(rest), rest.size(), 1);
      REQUIRE(taken >= 0);
      rest.remove_prefix(static_cast<std::size_t>(taken));
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0)
        headers.emplace_back(h2_text(field.name, field.namelen), h2_text(field.value, field.valuelen));
    }
    nghttp2_hd_inflate_end_headers(inflater);
  }
  nghttp2_hd_inflate_del(inflater);
  return all;
}

inline std::string value_of(const HeaderList& headers, std::string_view name) {
  for (const auto& [found, value] : headers) {
    if (found == name) return value;
  }
  return "none";
}

}  // namespace rpc::testing

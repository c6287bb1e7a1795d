#include "core/service/answer.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

TEST_CASE("an answer has the bytes that sessions store, and is the same after decoding") {
  using namespace std::string_view_literals;
  Answer response;
  response.begin_response() += "message";
  struct Case {
    Answer answer;
    Answer::Kind kind;
    std::string_view bytes;
  };
  const Case cases[] = {
      {Answer(), Answer::Kind::response, "\0"sv},
      {response, Answer::Kind::response, "\0message"sv},
      {Answer::error({rpc::StatusCode::not_found, "no row"}), Answer::Kind::error, "\x05no row"},
      {Answer::wait("rows"), Answer::Kind::wait, "\xffrows"},
      {Answer::skip(), Answer::Kind::skip, "\xfe"},
      {Answer::end(), Answer::Kind::end, "\xfd"},
  };
  for (const Case& one : cases) {
    CAPTURE(one.bytes);
    CHECK_EQ(one.answer.encoded(), one.bytes);
    const Answer decoded = Answer::decode(std::string(one.bytes));
    CHECK_EQ(decoded.kind(), one.kind);
    CHECK_EQ(decoded.payload(), one.bytes.substr(1));
  }
}

TEST_CASE("only the error for an exception loses its quotation") {
  const std::string plain(lockstep::detail::kExceptionText);
  const Answer quoting = Answer::error({rpc::StatusCode::internal, plain + ": a secret"});
  CHECK(quoting.quotes_exception());
  const Answer shortened = Answer::decode(std::string(quoting.encoded_without_quotation()));
  CHECK(shortened.is_error({rpc::StatusCode::internal, plain}));
  CHECK_FALSE(shortened.quotes_exception());

  const Answer own = Answer::error({rpc::StatusCode::aborted, plain + ": the author's own text"});
  CHECK_FALSE(own.quotes_exception());
  CHECK_EQ(own.encoded_without_quotation(), own.encoded());
}

}  // namespace service

#include "core/etcd/redaction/redaction.h"

#include <doctest/doctest.h>
#include <google/protobuf/descriptor.h>
#include <nghttp2/nghttp2.h>

#include <set>
#include <string>
#include <string_view>

#include "core/api/auth_record.pb.h"
#include "core/etcd/command.h"
#include "core/etcd/gateway/gateway_routes.h"
#include "core/peer/hello.h"
#include "core/peer/packet.h"
#include "core/replica/command.h"
#include "storage/sqlite/snapshot_format.h"

namespace etcd::redaction {
namespace {

using namespace std::string_literals;
using Origin = io::Redaction::Origin;

// It is the same in one piece and byte by byte.
std::string redacted(const std::string& bytes, Scope scope = Scope::secrets, Origin origin = Origin::accepted) {
  std::string whole = bytes;
  Redaction(scope).open(origin)->feed(whole);
  std::string in_pieces = bytes;
  Redaction redaction(scope);
  const std::unique_ptr<io::Redactor> redactor = redaction.open(origin);
  for (char& byte : in_pieces) redactor->feed({&byte, 1});
  CHECK_EQ(whole, in_pieces);
  return whole;
}

bool has_text(std::string_view bytes, std::string_view text) { return bytes.find(text) != std::string::npos; }

std::string four_bytes(std::size_t number) { return {0, 0, static_cast<char>(number >> 8U), static_cast<char>(number)}; }
std::string h2_frame(char type, char flags, std::size_t stream, const std::string& payload) {
  return four_bytes(payload.size()).substr(1) + type + flags + four_bytes(stream) + payload;
}
std::string counted(std::string_view text) { return static_cast<char>(text.size()) + std::string(text); }
std::string proto_field(int number, std::string_view bytes) { return static_cast<char>(number << 3 | 2) + counted(bytes); }
std::string grpc_message(std::string_view bytes) { return '\0' + four_bytes(bytes.size()) + std::string(bytes); }
std::string h2_call(std::string_view path, const std::string& body) {
  return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + h2_frame(1, 4, 1, '\x44' + counted(path)) + h2_frame(0, 1, 1, body);
}

template <typename Content>
std::string in_packets(const Content& content, std::size_t packet_bytes) {
  peer::PacketWriter writer(7, packet_bytes);
  writer.begin(content);
  std::string body;
  for (std::string_view packet = writer.next(); !packet.empty(); packet = writer.next()) body += grpc_message(packet);
  return body;
}

// Every message that has `SECRET` in one field of a password or a value, and nothing else.
std::set<std::string> with_secret(const google::protobuf::Descriptor& type, int depth = 0) {
  std::set<std::string> all;
  for (int i = 0; i < type.field_count() && depth < 5; ++i) {
    const google::protobuf::FieldDescriptor& field = *type.field(i);
    const bool is_text = field.cpp_type() == google::protobuf::FieldDescriptor::CPPTYPE_STRING;
    if (is_text && (field.name() == "value" || has_text(field.lowercase_name(), "password")))
      all.insert(proto_field(field.number(), "SECRET"));
    if (field.message_type() == nullptr) continue;
    for (const std::string& inner : with_secret(*field.message_type(), depth + 1)) all.insert(proto_field(field.number(), inner));
  }
  return all;
}

}  // namespace

TEST_CASE("no field of any request keeps a password or a value") {
  int count = 0;
  for (const node::GatewayRoute& route : gateway_routes()) {
    const node::GatewayMethod method = node::method_of(route);
    CAPTURE(method.rpc_path);
    for (const std::string& message : with_secret(*method.descriptor->input_type())) {
      const std::string call = h2_call(method.rpc_path, grpc_message(message));
      CHECK_FALSE(has_text(redacted(call, Scope::secrets_and_values), "SECRET"));
      CHECK_EQ(has_text(redacted(call), "SECRET"), !has_text(method.rpc_path, ".Auth/"));
      ++count;
    }
  }
  CHECK_GE(count, 15);
}

TEST_CASE("paths and names of HTTP/2 count by their index too, behind padding and in continued blocks") {
  const auto connection = [](const std::string& token, const std::string& password) {
    const std::string login = grpc_message(proto_field(1, "root") + proto_field(2, password));
    return h2_call("/etcdserverpb.Auth/Authenticate", login) +
           h2_frame(1, 0x28, 3, "\2prior\xbe\x40\x84\x49\xfa\x96\xaf" + token.substr(0, 3) + "..") +  // `token` in Huffman's code
           h2_frame(9, 4, 3, token.substr(3) + "\x0f\x2f" + token + "\x0f\x08" + token + "\0\4kept\4kept"s) +
           h2_frame(0, 8, 3, "\1" + login.substr(0, 15) + ".") + h2_frame(0, 1, 3, login.substr(15));
  };
  CHECK_EQ(redacted(connection("\x85xyzzy", "secret")), connection(counted("AAAAA"), "AAAAAA"));
}

TEST_CASE("secrets are still redacted after a client resizes its header table") {      // RFC 7541 §6.3
  for (const std::string& update : {" "s, ">"s, "\x3f\xe1\x1f"s, " \x3f\xe1\x1f"s}) {  // to 0, to 30, to 4096, and twice
    const auto connection = [&update](const std::string& secret) {
      const std::string headers = update + '\4' + counted("/etcdserverpb.Auth/Authenticate") + '\0' + counted("token") + counted(secret);
      return h2_call("/first", "") + h2_frame(1, 4, 3, headers) + h2_frame(0, 1, 3, grpc_message(proto_field(2, secret)));
    };
    CHECK_EQ(redacted(connection("secret")), connection("AAAAAA"));
  }
}

TEST_CASE("a repeated header block is redacted again, and is decoded with the current table") {
  const std::string login = "/etcdserverpb.Auth/Authenticate";
  const auto connection = [&login](const std::string& secret) {
    std::size_t stream = 1;
    const auto call = [&stream](const std::string& headers, const std::string& second_field) {
      stream += 2;
      return h2_frame(1, 4, stream, headers) + h2_frame(0, 1, stream, grpc_message(proto_field(2, second_field)));
    };
    const std::pair<std::string, std::string> calls[] = {
        {"\xbe", "kept"},                   // the newest path of the table
        {'\x44' + counted(login), secret},  // which is this one from now on
        {"\xbe", secret},
        {"\xc0", "kept"},                 // behind the two entries of the login
        {'\4' + counted(login), secret},  // spelt out
        {"\xc0\0"s + counted("token") + counted(secret), "kept"},
    };
    std::string bytes = h2_call("/etcdserverpb.KV/Range", "");
    for (const auto& [headers, second_field] : calls) {
      for (int time = 0; time < 2; ++time) bytes += call(headers, second_field);
    }
    return bytes;
  };
  CHECK_EQ(redacted(connection("secret")), connection("AAAAAA"));
}

TEST_CASE("each new name of a header is work to pay for, and a known one is not") {
  Redaction redaction(Scope::secrets);
  const std::unique_ptr<io::Redactor> redactor = redaction.open(Origin::accepted);
  const auto unpaid_for = [&](std::string bytes) {
    redactor->feed(bytes);
    return redaction.take_unpaid_kilobytes();
  };
  const auto header = [](int number) { return '\0' + counted("name-" + std::to_string(number)) + counted(""); };
  const std::uint64_t of_one = unpaid_for(h2_call("/first", ""));
  CHECK_GT(of_one, 0);
  CHECK_EQ(unpaid_for(h2_frame(1, 5, 3, header(1) + header(2) + header(3))), 3 * of_one);
  CHECK_EQ(unpaid_for(h2_frame(1, 5, 5, header(3) + header(1))), 0);
}

TEST_CASE("entries of another member say nothing of a token, nor do their checksums, also in parts and on a reverse connection") {
  for (const std::size_t packet_bytes : {5U, 1000U}) {
    const auto lane = [packet_bytes](const std::string& prefix) {
      lockstep::records::Login login;
      login.set_token_prefix(prefix);
      const auto command =
          std::make_shared<const std::string>(replica::encode_command({1, "ann", 2}, encode_command(CommandKind::login, login)));
      const std::string packets =
          in_packets(raft::Message(raft::ForwardedProposal{base::Term(1), {{base::EntryKind::command, command}}}), packet_bytes);
      return h2_call(path_of(peer::Lane::appends), packets + packets);
    };
    CHECK_EQ(redacted(lane("one prefix")), redacted(lane("the second")));
    const auto reversed = [&](const std::string& prefix) {
      const std::string bytes = lane(prefix);
      return redacted(h2_frame(0, 0, 1, grpc_message(bytes.substr(0, 9)) + grpc_message(bytes.substr(9))), Scope::secrets, Origin::dialled);
    };
    CHECK_EQ(reversed("one prefix"), reversed("the second"));
  }
}

TEST_CASE("a snapshot loses hashes of passwords, and its values on request") {
  std::string state;
  sqlite::append_header(state, {});
  sqlite::append_row(state, {sqlite::Bucket::key, 1, 2, 0, proto_field(1, "key") + proto_field(5, "value")});
  sqlite::append_row(state, {sqlite::Bucket::auth, 1, 0, 0, proto_field(2, proto_field(1, "ann") + proto_field(2, "hash"))});
  const std::string lane = h2_call(path_of(peer::Lane::snapshots), in_packets(peer::SnapshotPiece{state}, 1000));
  for (const Scope scope : {Scope::secrets, Scope::secrets_and_values}) {
    const std::string bytes = redacted(lane, scope);
    CHECK((has_text(bytes, "key") && has_text(bytes, "ann") && !has_text(bytes, "hash")));
    CHECK_EQ(has_text(bytes, "value"), scope == Scope::secrets);
  }
}

TEST_CASE("JSON loses its passwords however it was typed") {
  const auto post = [](std::string_view body) {
    return "POST /any HTTP/1.1\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + std::string(body);
  };
  const std::pair<std::string_view, std::string_view> cases[] = {
      {R"({"password" : "a\"b\\", "name":"password"})", R"({"password" : "AAAAAA", "name":"password"})"},
      {R"({"Password":"x","pa\u0073sword":"y"})", R"({"Password":"A","pa\u0073sword":"A"})"},
      {R"({"k\u0065\u0079":"YQ==","\u0050\u0061\u0073\u0073word":"x"})", R"({"k\u0065\u0079":"YQ==","\u0050\u0061\u0073\u0073word":"A"})"},
      {R"({"pa\ssword":"x","pa\u007":"y"})", R"({"pa\ssword":"A","pa\u007":"A"})"},
      {R"({"options":{"no_password":true},"password":null})", R"({"options":{"no_password":true},"password":null})"},
      {R"({"password":4711})", R"({"password":1111})"},
      {R"({"password" "x"})", R"({"password" "A"})"},
      {R"({"password":secret})", R"({"password":AAAAAAA)"},
      {"{'password':'x'}", "{'AAAAAAAAAAAAAA"},
      {"password=x", "pAAAAAAAAA"},
  };
  for (const auto& one : cases) CHECK_EQ(redacted(post(one.first) + post(one.first)), post(one.second) + post(one.second));
  CHECK_EQ(redacted(post(R"({"key":"YQ==","value":"Yg=\u003d"})"), Scope::secrets_and_values),
           post(R"({"key":"YQ==","value":"AA=\u003d"})"));
}

TEST_CASE("headers, chunks and WebSockets of HTTP/1.1 lose their secrets") {
  const auto connection = [](const std::string& secret) {
    std::string message = R"({"password":")" + secret + "\"}";
    for (std::size_t i = 0; i < message.size(); ++i) message[i] ^= "mask"[i % 4];
    return "POST / HTTP/1.1\r\nAUTHORIZATION: " + secret + "\r\nGrpc-Metadata-Token:" + secret +
           "\r\nTransfer-Encoding: chunked\r\n\r\n6\r\n{\"pass\r\nf;x\r\nword\":\"" + secret + "\"}\r\n0\r\n\r\n" +
           "GET / HTTP/1.1\r\nUpgrade: websocket\r\nCookie: " + secret + "; token=" + secret + "\r\nSec-WebSocket-Protocol: Bearer, " +
           secret + "\r\n\r\n\x89\x80mask\x81\x95mask" + message;
  };
  CHECK_EQ(redacted(connection("secret")), connection("AAAAAA"));
}

TEST_CASE("a query string keeps only the values that the server reads") {
  const auto target = [](const std::string& secret) { return "/health?password=" + secret + "&exclude=NOSPACE&pw=" + secret; };
  const auto twice = [&](const std::string& secret) {
    const std::string request = "GET " + target(secret) + " HTTP/1.1\r\n\r\nGET /a=b HTTP/1.1\r\n\r\n";
    return request + request;
  };
  CHECK_EQ(redacted(twice("s=c?%21")), twice("AAAAAAA"));
  CHECK_EQ(redacted(h2_call(target("secret"), "")), h2_call(target("AAAAAA"), ""));
}

TEST_CASE("a Huffman-coded query string is redacted at every bit offset, also when it is repeated") {
  const auto coded = [](std::string path) {
    nghttp2_hd_deflater* deflater = nullptr;
    REQUIRE(nghttp2_hd_deflate_new(&deflater, 4096) == 0);
    std::string name = ":path";
    std::string block(256, '\0');
    const auto bytes = [](std::string& text) { return reinterpret_cast<std::uint8_t*>(text.data()); };
    const nghttp2_nv field{bytes(name), bytes(path), name.size(), path.size(), NGHTTP2_NV_FLAG_NONE};
    block.resize(static_cast<std::size_t>(nghttp2_hd_deflate_hd(deflater, bytes(block), block.size(), &field, 1)));
    nghttp2_hd_deflate_del(deflater);
    REQUIRE(block.size() < path.size());
    return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + h2_frame(1, 5, 1, block) + h2_frame(1, 5, 3, block);
  };
  for (int letter = 0x40; letter < 0x100; ++letter) {
    const std::string kept = "/v3/auth/authenticate" + std::string(static_cast<std::size_t>(letter % 8), 'a') + static_cast<char>(letter) +
                             "?serializable=true&password=";
    const std::string request = coded(kept + "Secret%21");
    CHECK_EQ(redacted(request), coded(kept + std::string((request.size() - coded(kept).size()) / 2, 'X')));
  }
  Redaction redaction(Scope::secrets);
  std::string request = coded("/health?password=secret&serializable=true");
  redaction.open(Origin::accepted)->feed(request);
  CHECK_FALSE(redaction.obstacle().empty());
}

}  // namespace etcd::redaction

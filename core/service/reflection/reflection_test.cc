#include "core/service/reflection/reflection.h"

#include <doctest/doctest.h>
#include <google/protobuf/descriptor.pb.h>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/client/test_tokens.h"
#include "core/service/reflection/reflection.pb.h"
#include "core/service/testing/test_cluster.h"

namespace service::testing {
namespace {

using lockstep::reflection::Request;
using lockstep::reflection::Response;

struct ReflectionStream final : rpc::ClientCall {
  explicit ReflectionStream(const std::string& version = "v1") {
    cluster.start();
    rpc::ChannelOptions options;
    options.stream_window_bytes = 64U << 10U;
    channel.emplace(cluster.client.world(), cluster.address(0), options, nullptr);
    channel->open_stream("/grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo", {}, *this);
  }
  void on_message(std::string_view bytes) override { REQUIRE(responses.emplace_back().ParseFromString(std::string(bytes))); }
  void on_status(const rpc::Status& end) override { status = end; }

  Response call(const Request& request) {
    responses.clear();
    channel->send(*this, request.SerializeAsString());
    cluster.wait_until([&] { return !responses.empty(); });
    CHECK(responses[0].original_request().SerializeAsString() == request.SerializeAsString());
    return responses[0];
  }
  rpc::StatusCode end() {
    cluster.wait_until([&] { return status.has_value(); });
    return status->code;
  }

  TestCluster cluster{1, make_tokens()};
  std::optional<rpc::Channel> channel;
  std::vector<Response> responses;
  std::optional<rpc::Status> status;
};

Request symbol(const std::string& name) {
  Request request;
  request.set_file_containing_symbol(name);
  return request;
}

Request filename(const std::string& name) {
  Request request;
  request.set_file_by_filename(name);
  return request;
}

TEST_CASE("both versions of reflection list the services") {
  for (const char* const version : {"v1", "v1alpha"}) {
    ReflectionStream stream(version);
    Request request;
    request.set_list_services("");
    const Response response = stream.call(request);
    std::string names;
    for (const Response::Service& one : response.services().service()) names += one.name() + " ";
    CHECK(names ==
          "etcdserverpb.Cluster etcdserverpb.Maintenance grpc.health.v1.Health grpc.reflection.v1.ServerReflection "
          "grpc.reflection.v1alpha.ServerReflection lockstep.Crashes lockstep.Edits lockstep.Sessions lockstep.Upgrades tokens.Tokens ");
    stream.channel->half_close(stream);
    CHECK(stream.end() == rpc::StatusCode::ok);
  }
}

TEST_CASE("reflection returns a file first, and then its transitive dependencies") {
  ReflectionStream stream;
  for (const Request& request : {filename("tokens.proto"), symbol("tokens.Tokens"), symbol("tokens.Tokens.Take"), symbol("tokens.Count")}) {
    const Response response = stream.call(request);
    std::string names;
    for (const std::string& bytes : response.files().file_descriptor_proto()) {
      google::protobuf::FileDescriptorProto file;
      REQUIRE(file.ParseFromString(bytes));
      names += file.name().substr(file.name().rfind('/') + 1) + " ";
    }
    CHECK(names == "tokens.proto api.proto source_context.proto type.proto any.proto ");
  }
}

TEST_CASE("reflection describes each service that it lists, and the health service knows each by name") {
  ReflectionStream stream;
  Request list;
  list.set_list_services("");
  const Response listed = stream.call(list);
  for (const Response::Service& one : listed.services().service()) {
    CAPTURE(one.name());
    const Response described = stream.call(symbol(one.name()));
    REQUIRE(described.files().file_descriptor_proto_size() > 0);
    google::protobuf::FileDescriptorProto file;
    REQUIRE(file.ParseFromString(described.files().file_descriptor_proto(0)));
    CHECK(file.package() + "." + file.service(0).name() == one.name());
    CHECK(stream.call(filename(file.name())).files().file_descriptor_proto(0) == described.files().file_descriptor_proto(0));

    // A HealthCheckRequest has the same field as this message.
    const auto check = stream.cluster.begin_call(0, "/grpc.health.v1.Health/Check", one.SerializeAsString());
    stream.cluster.wait_until([&] { return check->status.has_value(); });
    CHECK(check->message == "\x08\x01");  // SERVING
  }
  CHECK(stream.call(symbol("grpc.health.v1.Health.Check")).has_files());
}

TEST_CASE("reflection responds to what it cannot describe with an error, and the stream goes on") {
  ReflectionStream stream;
  Request extension;
  extension.set_file_containing_extension("");
  Request numbers;
  numbers.set_all_extension_numbers_of_type("tokens.Count");
  // The last one is in the program, but no service uses it.
  for (const Request& request : {extension, numbers, filename("no.proto"), symbol(""), symbol("tokens.Tokens.No"), symbol("\xff"),
                                 symbol("lockstep.reflection.Request")}) {
    CHECK(stream.call(request).error().code() == static_cast<int>(rpc::StatusCode::not_found));
  }
  CHECK(stream.call({}).error().code() == static_cast<int>(rpc::StatusCode::invalid_argument));
  stream.channel->send(stream, "\x1a\x7f");
  CHECK(stream.end() == rpc::StatusCode::invalid_argument);
}

TEST_CASE("reflection holds back responses for a client that does not read") {
  ReflectionStream stream;
  stream.channel->pause_receiving(stream, true);
  const auto send = [&](int count) {
    for (int i = 0; i < count; ++i) stream.channel->send(stream, symbol("tokens.Tokens").SerializeAsString());
    stream.channel->half_close(stream);
    stream.cluster.sim.run_for(1s);
    stream.channel->pause_receiving(stream, false);
  };
  SUBCASE("and sends them when it reads again") {
    send(200);
    CHECK(stream.end() == rpc::StatusCode::ok);
    CHECK(stream.responses.size() == 200);
  }
  SUBCASE("and limits its requests") {
    send(10'000);
    CHECK(stream.end() == rpc::StatusCode::resource_exhausted);
    CHECK(stream.responses.size() < 100);
  }
}

}  // namespace
}  // namespace service::testing

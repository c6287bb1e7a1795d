#include "core/service/reflection/reflection.h"

#include <google/protobuf/descriptor.pb.h>
#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>

#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/service/protocol.h"
#include "core/service/reflection/reflection.pb.h"
#include "core/service/reflection/standard_services.h"
#include "io/work_list.h"
#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

using google::protobuf::FileDescriptor;
using ReflectionRequest = lockstep::reflection::Request;
using ReflectionResponse = lockstep::reflection::Response;

// These limits apply to each stream. A response is hundreds of times larger than its request, so it is requests that wait for a client that
// does not read.
constexpr std::size_t kUnreadResponseBytesMax = 64U << 10U;
constexpr std::size_t kWaitingRequestBytesMax = 256U << 10U;

// Appends the file and then its transitive dependencies, except for those that `files` has.
void add_with_dependencies(const FileDescriptor& file, std::vector<const FileDescriptor*>& files) {
  const auto add = [&files](const FileDescriptor* one) {
    if (std::find(files.begin(), files.end(), one) == files.end()) files.push_back(one);
  };
  std::size_t next = files.size();
  for (add(&file); next < files.size(); ++next) {
    for (int i = 0; i < files[next]->dependency_count(); ++i) add(files[next]->dependency(i));
  }
}

void set_reflection_error(ReflectionResponse& response, rpc::StatusCode code, std::string_view text) {
  response.mutable_error()->set_code(static_cast<int>(code));
  response.mutable_error()->set_message(failure(code, text).message);
}

}  // namespace

class Reflection::Stream final : public rpc::StreamReceiver {
 public:
  Stream(Reflection& owner, rpc::StreamCall& call, std::uint64_t number) : owner_(owner), call_(call), number_(number) {}

 private:
  static std::size_t cost_of(std::string_view request) { return sizeof(std::string) + request.size(); }

  void on_message(std::string_view request) override {
    waiting_bytes_ += cost_of(request);
    if (waiting_bytes_ > kWaitingRequestBytesMax) {
      return finish(failure(rpc::StatusCode::resource_exhausted, "the unanswered reflection requests are too large; read the responses"));
    }
    waiting_.emplace_back(request);
    if (waiting_.size() == 1) serve();
  }
  void on_half_close() override {
    is_half_closed_ = true;
    if (waiting_.empty()) finish({});
  }
  void on_room() override { serve(); }
  void on_cancelled() override { destroy(); }

  void serve() {
    for (; !waiting_.empty() && call_.has_room(kUnreadResponseBytesMax); waiting_.pop_front()) {
      waiting_bytes_ -= cost_of(waiting_.front());
      ReflectionResponse response;
      if (!lockstep::detail::parse_message(waiting_.front(), *response.mutable_original_request()))
        return finish(failure(rpc::StatusCode::invalid_argument, "the request is not a valid ServerReflectionRequest"));
      owner_.respond(response);
      const std::string bytes = response.SerializeAsString();
      owner_.budget_.pay(io::Work::kilobyte, 1 + bytes.size() / 1024);
      call_.send(bytes);
    }
    if (waiting_.empty() && is_half_closed_) return finish({});
    if (std::exchange(is_paused_, !waiting_.empty()) != !waiting_.empty()) call_.pause_receiving(is_paused_);
    if (is_paused_) call_.want_room();
  }
  void finish(const rpc::Status& status) {
    call_.finish(status);
    destroy();
  }
  void destroy() { owner_.streams_.erase(std::uint64_t{number_}); }

  Reflection& owner_;
  rpc::StreamCall& call_;
  const std::uint64_t number_;
  std::deque<std::string> waiting_;
  std::size_t waiting_bytes_ = 0;
  bool is_paused_ = false;
  bool is_half_closed_ = false;
};

Reflection::Reflection(io::Budget& budget) : budget_(budget) {}

Reflection::~Reflection() { ASSERT(streams_.empty()); }

void Reflection::add_to(rpc::Server& server) {
  server_ = &server;
  server.add_stream("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", *this);
  server.add_stream("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", *this);
}

rpc::StreamReceiver* Reflection::open(rpc::StreamCall& call) {
  if (services_.empty()) find_services();
  const std::uint64_t number = ++opened_count_;
  return streams_.emplace(number, std::make_unique<Stream>(*this, call, number)).first->second.get();
}

std::array<const google::protobuf::DescriptorPool*, 2> Reflection::pools() const {
  return {google::protobuf::DescriptorPool::generated_pool(), &standard_pool_};
}

void Reflection::find_services() {
  add_standard_services(standard_pool_);
  server_->each_call([this](std::string_view path, const rpc::CallCounts& /*counts*/) {
    const std::string name(path.substr(1, path.rfind('/') - 1));
    if (!services_.empty() && services_.back() == name) return;  // the paths are sorted
    for (const google::protobuf::DescriptorPool* const pool : pools()) {
      const google::protobuf::ServiceDescriptor* const found = pool->FindServiceByName(name);
      if (found == nullptr) continue;
      services_.push_back(name);
      return add_with_dependencies(*found->file(), files_);
    }
  });
}

void Reflection::respond(ReflectionResponse& response) const {
  const ReflectionRequest& request = response.original_request();
  response.set_valid_host(request.host());
  switch (request.kind_case()) {
    case ReflectionRequest::kListServices:
      for (const std::string& name : services_) response.mutable_services()->add_service()->set_name(name);
      return;
    case ReflectionRequest::kFileByFilename: return describe(request.file_by_filename(), true, response);
    case ReflectionRequest::kFileContainingSymbol: return describe(request.file_containing_symbol(), false, response);
    case ReflectionRequest::kFileContainingExtension:
    case ReflectionRequest::kAllExtensionNumbersOfType:
      // With this code a client goes on without the extensions.
      return set_reflection_error(response, rpc::StatusCode::not_found, "this server does not describe extensions");
    case ReflectionRequest::KIND_NOT_SET:
      return set_reflection_error(response, rpc::StatusCode::invalid_argument, "the reflection request is empty, or of an unknown kind");
  }
}

void Reflection::describe(const std::string& wanted, bool is_file, ReflectionResponse& response) const {
  const FileDescriptor* file = nullptr;
  for (const google::protobuf::DescriptorPool* const pool : pools()) {
    if (file == nullptr) file = is_file ? pool->FindFileByName(wanted) : pool->FindFileContainingSymbol(wanted);
  }
  if (std::find(files_.begin(), files_.end(), file) == files_.end()) {
    return set_reflection_error(response, rpc::StatusCode::not_found,
                                "\"" + base::to_valid_utf8(wanted.substr(0, 200)) + "\" is not part of any service of this server");
  }
  std::vector<const FileDescriptor*> files;
  add_with_dependencies(*file, files);
  for (const FileDescriptor* const one : files) {
    google::protobuf::FileDescriptorProto description;
    one->CopyTo(&description);
    one->CopyJsonNameTo(&description);
    response.mutable_files()->add_file_descriptor_proto(description.SerializeAsString());
  }
}

}  // namespace service

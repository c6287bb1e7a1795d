// Defines the calls and streams of lockstep::Member, and lockstep::start() (lockstep/member.h).
#include "lockstep/member.h"

#include <tuple>

#include "apps/lib/client/call_check.h"
#include "apps/lib/hosting/daemon/embedded/embedded_member.h"
#include "core/service/protocol.h"

namespace lockstep {

namespace {

// The stream for a reader that blocks.
class WaitingReader final : public detail::StreamSource {
 public:
  explicit WaitingReader(Result<std::shared_ptr<hosting::OpenStream>> stream) : stream_(std::move(stream)) {}
  WaitingReader(const WaitingReader&) = delete;
  WaitingReader& operator=(const WaitingReader&) = delete;
  ~WaitingReader() override {
    if (stream_) (*stream_)->cancel(hosting::call_cancelled());
  }

  bool next(google::protobuf::Message& message, std::optional<Duration> timeout, std::optional<Error>& error) override {
    error = stream_ ? hosting::check_calling_thread() : stream_.error();
    if (error) return false;

    using Kind = hosting::OpenStream::Event::Kind;
    hosting::OpenStream::Event event = (*stream_)->next(hosting::deadline_after(timeout.value_or(Duration::max())));
    switch (event.kind) {
      case Kind::message:
        if (message.ParseFromString(event.message)) return true;
        error = detail::invalid_response(message);
        break;
      case Kind::end: error = std::move(event.error); break;
      case Kind::timeout: error = client::client_error(Code::deadline_exceeded, "no message has arrived"); break;
    }
    return false;
  }

 private:
  const Result<std::shared_ptr<hosting::OpenStream>> stream_;
};

Result<std::shared_ptr<hosting::OpenStream>> begin_stream_of(detail::EmbeddedMember* member, std::string_view method,
                                                             const google::protobuf::Message& request, CallOptions options,
                                                             detail::ResponseSink sink) {
  if (member == nullptr) return detail::member_moved_from();
  Result<hosting::Caller::Request> found = member->caller().find(method, request, *sink.type, true);
  if (!found) return found.error();
  return member->caller().begin_stream({std::move(found->path)}, request, std::move(options), std::move(sink));
}

// A member whose end this thread cannot wait for keeps its memory, because its threads may still use that.
void end(std::unique_ptr<detail::EmbeddedMember>& member) {
  if (member == nullptr) return;
  member->stop();
  if (!member->can_wait_for_end()) std::ignore = member.release();
}

}  // namespace

Error detail::empty_callback() { return client::bad_use("a callback must not be empty"); }

Error detail::invalid_response(const google::protobuf::Message& type) {
  return client::client_error(Code::internal, "the call succeeded, but its response is not a valid " + std::string(type.GetTypeName()));
}

Result<Member> start(MemberOptions options, ServiceFactory make_service) {
  Result<std::unique_ptr<detail::EmbeddedMember>> member = detail::EmbeddedMember::start(std::move(options), std::move(make_service));
  if (!member) return member.error();
  return Member(std::move(*member));
}

Member::Member(std::unique_ptr<detail::EmbeddedMember> member) : member_(std::move(member)) {}
Member::Member(Member&& other) noexcept = default;

// The last callbacks may still use this object, so it stops before it changes.
Member& Member::operator=(Member&& other) noexcept {
  if (this == &other) return *this;
  end(member_);
  member_ = std::move(other.member_);
  return *this;
}

Member::~Member() { end(member_); }

void Member::stop() {
  if (member_ != nullptr) member_->stop();
}

std::optional<Error> Member::wait_until_ready(std::optional<Duration> timeout) const {
  return member_ != nullptr ? member_->wait_until_ready(timeout) : detail::member_moved_from();
}

std::optional<Error> Member::begin_call(std::string_view method, const google::protobuf::Message& request, CallOptions options,
                                        detail::ResponseSink sink) const {
  if (member_ == nullptr) return detail::member_moved_from();
  Result<hosting::Caller::Request> found = member_->caller().find(method, request, *sink.type, false);
  if (!found) return found.error();
  found->bytes = request.SerializeAsString();
  return member_->caller().begin_call(std::move(*found), std::move(options), std::move(sink));
}

std::optional<Error> Member::run_long(const detail::LongFunction& function, CallOptions options) const {
  if (member_ == nullptr) return detail::member_moved_from();
  const auto promise = std::make_shared<std::promise<std::optional<Error>>>();
  std::future<std::optional<Error>> future = promise->get_future();
  const auto take = [promise](const Result<std::string>& end) { promise->set_value(end ? std::nullopt : std::optional(end.error())); };

  const std::uint64_t id = member_->functions().lend(function);
  std::optional<Error> error =
      member_->caller().begin_call({service::ClientPool::Kind::read, std::string(service::kLocalFunctionPath), std::to_string(id)},
                                   std::move(options), {nullptr, false, take});
  if (!error) error = future.get();
  member_->functions().take_back(id);
  return error;
}

std::optional<Error> Member::begin_stream(std::string_view method, const google::protobuf::Message& request, CallOptions options,
                                          detail::ResponseSink sink) const {
  const auto stream = begin_stream_of(member_.get(), method, request, std::move(options), std::move(sink));
  return stream ? std::nullopt : std::optional(stream.error());
}

std::unique_ptr<detail::StreamSource> Member::open_stream(std::string_view method, const google::protobuf::Message& request,
                                                          CallOptions options, const google::protobuf::Message& response) const {
  return std::make_unique<WaitingReader>(begin_stream_of(member_.get(), method, request, std::move(options), {&response}));
}

}  // namespace lockstep

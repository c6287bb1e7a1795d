// Builds of a service whose messages differ: their bytes, and a cluster that has both.
#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/text_format.h>

#include "core/node/level_list.h"
#include "core/service/testing/test_cluster.h"
#include "lockstep/service.h"
#include "releases.pb.h"

namespace service::testing {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using lockstep::canonical_bytes;
using lockstep::detail::FieldOrder;
using releases::NewItem;
using releases::OldItem;

NewItem item_of(const std::string& text) {
  NewItem item;
  REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &item));
  return item;
}

template <typename T>
T parsed_as(const std::string& bytes) {
  T message;
  REQUIRE(message.ParseFromString(bytes));
  return message;
}

// The fields of a random message of this type, in protobuf's text format.
std::string random_fields(const google::protobuf::Descriptor& type, int depth) {
  std::vector<const FieldDescriptor*> fields;
  type.file()->pool()->FindAllExtensions(&type, &fields);
  for (int i = 0; i < type.field_count(); ++i) fields.push_back(type.field(i));
  std::string text;
  for (int left = depth == 0 ? 0 : *rc::gen::resize(100, rc::gen::inRange(0, 6)); left > 0; --left) {
    const FieldDescriptor& field = **rc::gen::elementOf(fields);
    const google::protobuf::Descriptor* const inner = field.message_type();
    if (field.is_extension()) text += "[" + std::string(field.full_name()) + "]";
    else text += field.type() == FieldDescriptor::TYPE_GROUP ? inner->name() : field.name();
    if (inner != nullptr) text += " {" + random_fields(*inner, depth - 1) + "} ";
    else if (field.enum_type() != nullptr) text += *rc::gen::element<std::string>(": RED ", ": GREEN ");
    else if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) text += *rc::gen::element<std::string>(": '' ", ": 'a' ", ": 'xbha' ");
    else text += *rc::gen::element<std::string>(": 0 ", ": 1 ", ": 300 ");
  }
  return text;
}

// A write stores its request in three ways, and responds with it and with the count of writes. A timer stores the row again.
template <typename Item>
class ItemStore : public lockstep::Service {
 public:
  ItemStore() : Service("releases.Store") {
    method("Put", &ItemStore::put);
    method("Get", &ItemStore::get);
  }

 private:
  Item put(lockstep::Write& at, const Item& item) {
    items_.put(item.name(), item);
    last_.set(item);
    seen_.insert(canonical_bytes(item));
    timers_.set(item.name(), at.now + 1s);
    count_.set(count_.get() + 1);
    Item response = item;
    response.set_note(std::to_string(count_.get()));
    return response;
  }
  Item get(const Item& item) const { return items_.get(item.name()).value(); }
  void on_timer(lockstep::Write& /*at*/, const std::string& name) {
    Item item = items_.get(name).value();
    item.set_note("fired");
    items_.put(name, item);
  }

  lockstep::Table<std::string, Item> items_{this, "items"};
  lockstep::Value<Item> last_{this, "last"};
  lockstep::Set<std::string> seen_{this, "seen"};
  lockstep::Timers<std::string> timers_{this, "timers", &ItemStore::on_timer};
  lockstep::Value<std::int64_t> count_{this, "count"};
};

// The first member has the new messages, and the other two have the old ones.
class MixedCluster : public TestCluster {
 public:
  static constexpr std::size_t kNew = 0;
  static constexpr std::size_t kOld = 1;

  MixedCluster() : TestCluster(3, [] { return std::make_unique<ItemStore<OldItem>>(); }) {
    for (const std::unique_ptr<TestMember>& member : members) member->has_other_messages = true;
    members[kNew]->make_service = [] { return std::make_unique<ItemStore<NewItem>>(); };
  }

  // The number of the write, or the error.
  std::string put(std::size_t member, const std::string& request, const rpc::CallOptions& options = {}) {
    const std::unique_ptr<TestCall> call = begin_call(member, "/releases.Store/Put", request, options);
    const lockstep::Result<NewItem> response = finish<NewItem>(*call);
    return response ? response->note() : rpc::to_text(*call->status);
  }
  // Lets the timers fire and the leader compare the hashes.
  bool has_diverged() {
    sim.run_for(12s);
    return members[leader()]->has_logged("members have different states");
  }
};

// Builds a request from fields in the order of the arguments.
template <typename... Texts>
std::string request_of(const Texts&... fields) {
  return (canonical_bytes(item_of(fields)) + ...);
}

TEST_CASE("a build that lacks fields writes the same bytes as one that knows them") {
  CHECK(rc::check([] {
    NewItem item;
    RC_ASSERT(google::protobuf::TextFormat::MergeFromString(random_fields(*NewItem::descriptor(), 4), &item));
    const std::string bytes = canonical_bytes(item);
    RC_ASSERT(bytes == lockstep::detail::encode(item, FieldOrder::unknown_last));
    OldItem old;
    RC_ASSERT(old.ParseFromString(bytes));
    RC_ASSERT(canonical_bytes(old) == bytes);
  }));
}

TEST_CASE("sorting fields keeps every byte, also of something that is no message") {
  CHECK(rc::check([] {
    const std::string bytes = *rc::gen::container<std::string>(rc::gen::elementOf(std::string("\0\1\2\x08\x10\x22\x73\x74\xff", 9)));
    std::string sorted = bytes;
    lockstep::detail::sort_fields(*OldItem::descriptor(), sorted);
    RC_ASSERT(std::is_permutation(bytes.begin(), bytes.end(), sorted.begin()));
  }));
  std::string groups(1'000'000, '\x73');  // each begins the group Part
  lockstep::detail::sort_fields(*OldItem::descriptor(), groups);
  CHECK(groups == std::string(1'000'000, '\x73'));
}

// protobuf does not promise these bytes, so a release of it that changes them must fail here.
TEST_CASE("every release of protobuf writes maps in the order of their keys, also in PackFrom()") {
  using namespace std::string_view_literals;
  const ItemStore<NewItem> service;
  const NewItem item = item_of(R"(by_name {key: "\303\251"} by_name {key: "b"} by_name {key: "ab"} by_name {key: ""}
                                  by_number {key: 1} by_number {key: -2} by_number {key: 0} packed: [2, 1] color: GREEN)");
  const std::string_view expected =
      "\x2a\4\x08\3\x12\0\x2a\4\x08\0\x12\0\x2a\4\x08\2\x12\0"
      "\x3a\2\2\1"
      "\x42\4\n\0\x12\0\x42\6\n\2ab\x12\0\x42\5\n\1b\x12\0\x42\6\n\2\303\251\x12\0"
      "\x60\xff\xff\xff\xff\xff\xff\xff\xff\xff\1"sv;
  CHECK(canonical_bytes(item) == expected);
  CHECK(item.SerializeAsString() == expected);
  google::protobuf::Any any;
  static_cast<void>(any.PackFrom(item));
  CHECK(any.value() == expected);
  CHECK(lockstep::pack_any(item).value() == expected);
  CHECK(lockstep::pack_any(item).type_url() == any.type_url());

  std::vector<int> keys;
  for (const auto& [key, value] : lockstep::sorted_map(item.by_number())) keys.push_back(key);
  CHECK(keys == std::vector<int>{-2, 0, 1});
}

TEST_CASE("pack_any() sorts unknown fields, and an Any that is already packed keeps its bytes") {
  const std::string in_order = request_of("priority: 7", "note: 'n'");
  CHECK(lockstep::pack_any(parsed_as<OldItem>(in_order)).value() == in_order);
  NewItem item;
  item.mutable_any()->set_type_url("type.googleapis.com/releases.NewItem");
  item.mutable_any()->set_value(request_of("note: 'n'", "priority: 7"));
  CHECK(parsed_as<NewItem>(canonical_bytes(item)).any().value() == item.any().value());
}

TEST_CASE("members with different messages have the same rows and sessions") {
  MixedCluster cluster;
  cluster.start();
  const std::string session = cluster.open_session(0);
  const std::string nested = "{priority: 1 by_number {key: 2} by_number {key: -1} packed: [3, 1] second: 's' color: GREEN note: 'n'}";
  const std::string request =
      request_of("note: 'n'", "by_name {key: 'k' value " + nested + "}", "child " + nested, "other_child " + nested, "name: 'a'");
  CHECK_EQ(cluster.put(MixedCluster::kOld, request, in_session(session, 1)), "1");
  CHECK_EQ(cluster.put(MixedCluster::kNew, request, in_session(session, 2)), "2");
  CHECK_FALSE(cluster.has_diverged());

  NewItem expected = parsed_as<NewItem>(request);
  expected.set_note("fired");
  for (const std::size_t member : {MixedCluster::kOld, MixedCluster::kNew}) {
    CHECK(canonical_bytes(*cluster.call<NewItem>(member, "/releases.Store/Get", item_of("name: 'a'"))) == canonical_bytes(expected));
  }
}

TEST_CASE("a retry gets the first response from a member with other messages, but another request does not") {
  const std::string request = request_of("name: 'a'", "by_number {key: 1}", "by_number {key: 2}");
  const std::string reordered = request_of("name: 'a'", "by_number {key: 2}", "by_number {key: 1}");
  const std::string other_name = request_of("name: 'b'", "by_number {key: 1}", "by_number {key: 2}");
  const std::string other_key = request_of("name: 'a'", "by_number {key: 1}", "by_number {key: 3}");
  MixedCluster cluster;
  cluster.start();
  const std::string session = cluster.open_session(0);
  std::uint64_t sequence = 0;
  for (const std::size_t first : {MixedCluster::kNew, MixedCluster::kOld}) {
    const std::size_t second = MixedCluster::kNew + MixedCluster::kOld - first;
    const rpc::CallOptions options = in_session(session, ++sequence);
    CHECK_EQ(cluster.put(first, request, options), std::to_string(sequence));
    CHECK_EQ(cluster.put(second, request, options), std::to_string(sequence));
    CHECK_EQ(cluster.put(second, reordered, options), std::to_string(sequence));
    CHECK(cluster.put(second, other_name, options).starts_with("INVALID_ARGUMENT"));
    CHECK(cluster.put(second, other_key, options).starts_with("INVALID_ARGUMENT"));
  }

  // Members that know all of a request's fields compare it exactly.
  CHECK_EQ(cluster.put(MixedCluster::kNew, request_of("name: 'ab'"), in_session(session, 3)), "3");
  CHECK(cluster.put(MixedCluster::kOld, request_of("name: 'ba'"), in_session(session, 3)).starts_with("INVALID_ARGUMENT"));
  CHECK_FALSE(cluster.has_diverged());
}

std::string request_with_any(const std::string& value, const std::string& type = "releases.NewItem") {
  NewItem item;
  item.mutable_any()->set_type_url("type.googleapis.com/" + type);
  item.mutable_any()->set_value(value);
  return canonical_bytes(item);
}

class KeyedItemStore final : public ItemStore<NewItem> {
 public:
  KeyedItemStore() { idempotency_keys(lockstep::since(1)); }
};

TEST_CASE("a retry may encode the value of an Any differently") {
  const std::string canonical = request_with_any(request_of("name: 'a'", "packed: [1, 2]"));
  const std::string reordered = request_with_any(request_of("packed: [1, 2]", "name: 'a'"));
  const std::string in_pieces = request_with_any(request_of("packed: 1", "name: 'a'", "packed: 2"));
  const std::string other = request_with_any(request_of("packed: [1, 3]", "name: 'a'"));
  MixedCluster cluster;
  for (const auto& member : cluster.members) member->make_service = [] { return std::make_unique<KeyedItemStore>(); };
  cluster.start();
  const auto keyed = [](const char* key) { return rpc::CallOptions{std::nullopt, {{std::string(kKeyHeader), key}}}; };
  const std::string session = cluster.open_session(0);
  CHECK_EQ(cluster.put(0, reordered, keyed("first")), "1");
  CHECK_EQ(cluster.put(0, reordered, in_session(session, 1)), "2");

  int count = 2;
  for (const rpc::CallOptions& options : {keyed("new"), in_session(session, 2)}) {
    const std::string first = std::to_string(++count);
    for (const std::string& request : {in_pieces, canonical, reordered}) CHECK_EQ(cluster.put(1, request, options), first);
    CHECK(cluster.put(1, other, options).starts_with("INVALID_ARGUMENT"));
  }
  CHECK_EQ(cluster.put(0, request_with_any(canonical), keyed("nested")), "5");
  CHECK_EQ(cluster.put(0, request_with_any(in_pieces), keyed("nested")), "5");
  CHECK_EQ(cluster.put(0, request_with_any("a", "no.Such"), keyed("opaque")), "6");
  CHECK_EQ(cluster.put(0, request_with_any("b", "no.Such"), keyed("opaque")), rpc::to_text(key_reused()));

  // A request of many messages would take too long to compare, so its retry must have the same bytes.
  std::string children;
  for (int i = 0; i < 500; ++i) children += request_of("children {}");
  for (int attempt = 0; attempt < 2; ++attempt) CHECK_EQ(cluster.put(0, children + reordered, keyed("large")), "7");
  CHECK_EQ(cluster.put(0, children + canonical, keyed("large")), rpc::to_text(key_reused()));
  CHECK_FALSE(cluster.has_diverged());
}

// Only different messages make the released order visible, as a divergence.
TEST_CASE("by the rules of 0.3.0, members store unknown fields last") {
  MixedCluster cluster;
  for (const auto& member : cluster.members) member->run_at(node::Level::release_0_3);
  cluster.start();
  CHECK_EQ(cluster.put(MixedCluster::kNew, request_of("name: 'a' note: 'n'")), "1");
  CHECK_FALSE(cluster.has_diverged());
  CHECK_EQ(cluster.put(MixedCluster::kNew, request_of("name: 'a' priority: 7 note: 'n'")), "2");
  CHECK(cluster.has_diverged());
}

TEST_CASE("a write by the rules of 0.3.0 can be retried after the upgrade") {
  MixedCluster cluster;
  for (const auto& member : cluster.members) member->run_at(node::Level::release_0_3);
  cluster.start();
  const rpc::CallOptions options = in_session(cluster.open_session(0), 1);
  CHECK_EQ(cluster.put(MixedCluster::kOld, request_of("name: 'a' priority: 7"), options), "1");

  for (const auto& member : cluster.members) {
    member->crash();
    member->run_at(node::kNewestLevel);
  }
  cluster.start();
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.put(MixedCluster::kOld, request_of("name: 'a' priority: 7"), options), "1");
  CHECK(cluster.put(MixedCluster::kOld, request_of("name: 'b' priority: 7"), options).starts_with("INVALID_ARGUMENT"));
  CHECK_EQ(cluster.put(MixedCluster::kNew, request_of("name: 'a' priority: 7 note: 'n'")), "2");
  CHECK_FALSE(cluster.has_diverged());
}

}  // namespace
}  // namespace service::testing

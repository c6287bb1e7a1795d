// The log entries and rows of a service (docs/formats/service.md).
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "core/service/answer.h"
#include "core/service/command.h"
#include "core/service/crash/applied_note.h"
#include "core/service/crash/record.h"
#include "core/service/crash/running_note.h"
#include "core/service/fingerprint.h"
#include "core/service/outcome.h"
#include "core/service/protocol.h"
#include "core/service/state/deadlines.h"
#include "core/service/state/edits.h"
#include "core/service/state/header.h"
#include "core/service/state/idempotency_keys.h"
#include "core/service/state/row_format.h"
#include "core/service/state/tombstones.h"
#include "lockstep/encoding.h"
#include "lockstep/migration.h"
#include "property_tests/compat/formats/golden.h"

namespace formats {

TEST_CASE("a service's commands, header and keys are those of version 1") {
  using Key = std::tuple<std::string, std::int32_t, std::uint64_t, bool, std::chrono::seconds, std::string>;
  const Key key(std::string("a\0b", 3), -2, 3, true, std::chrono::seconds(4), "last");
  const service::Stamp stamp{base::Instant(base::Duration(0x0102)), {0x0304}};
  Pieces pieces("docs/formats/service.md, version 1");
  pieces.add("call", service::encode({service::CommandKind::call, 300, 2, "Put", "request", stamp}));
  pieces.add("tick", service::encode({service::CommandKind::tick, 0, 64}));
  pieces.add("open_session", service::encode({service::CommandKind::open_session, 300, 600'000}));
  pieces.add("close_session", service::encode({service::CommandKind::close_session, 300}));
  pieces.add("set_version", service::encode({service::CommandKind::set_version, 0, 2, "jobs.Queue"}));
  pieces.add("header", service::encode(service::Header{"jobs.Queue", 2, 3, 4, 5, lockstep::Time(base::Duration(6)), stamp.monotonic}));
  pieces.add("key", lockstep::detail::encode(key));
  check_golden("service-v1.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-v1.txt"));
  const auto call = service::decode(golden["call"]);
  REQUIRE(call);
  CHECK(std::tie(call->session, call->number, call->name, call->payload) == std::tuple(300U, 2U, "Put", "request"));
  CHECK(call->stamp.monotonic == stamp.monotonic);
  const auto header = service::decode_header(golden["header"]);
  REQUIRE(header);
  CHECK_EQ(service::encode(*header), golden["header"]);
  Key decoded;
  CHECK(lockstep::detail::decode(golden["key"], decoded));
  CHECK(decoded == key);

  golden["header"][0] = 4;
  CHECK_FALSE(service::decode_header(golden["header"]));
}

TEST_CASE("a call with a fingerprint, and the hash that its session stores, are those of feature level 12") {
  service::Command call{service::CommandKind::call, 300, 2, "Put", "request"};
  Pieces pieces("docs/formats/service.md, feature level 12");
  pieces.add("hash_without_fingerprint", lockstep::detail::encode(service::request_hash(call)));
  call.fingerprint = service::fingerprint_of("Put", "request and more", call.payload.size());
  pieces.add("call", service::encode(call));
  pieces.add("hash", lockstep::detail::encode(service::request_hash(call)));
  check_golden("service-level-12.txt", pieces.text());

  const std::string golden = Pieces::read(read_golden("service-level-12.txt"))["call"];
  const auto decoded = service::decode(golden);
  REQUIRE(decoded);
  CHECK(decoded->fingerprint == call.fingerprint);
  CHECK(decoded->payload == "request");
  CHECK_FALSE(service::decode(golden.substr(0, golden.size() - call.payload.size() - 1)));
}

TEST_CASE("an outbox's result and the hooks of a version are those of feature level 13") {
  const std::string hooks = service::encode_hooks({{1, "on_version(1)"}, {2, "index by_owner since(2)"}});
  Pieces pieces("docs/formats/service.md, feature level 13");
  pieces.add("outbox_result", service::encode_result("charges", {"row", "response"}));
  pieces.add("set_version", service::encode({service::CommandKind::set_version, 0, 2, "shop.Orders", hooks}));
  check_golden("service-level-13.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-13.txt"));
  const auto result = service::decode_result(service::decode(golden["outbox_result"]).value());
  REQUIRE(result);
  CHECK(std::tie(result->row, result->response) == std::tuple("row", "response"));
  const auto named = service::decode_hooks(service::decode(golden["set_version"]).value().payload);
  REQUIRE(named);
  CHECK(std::tie(named->at(1).version, named->at(1).name) == std::tuple(2U, "index by_owner since(2)"));
}

TEST_CASE("the commands about crashes, and the name of a crash record, are those of feature level 14") {
  using service::CommandKind;
  const base::LogIndex entry(300);
  Pieces pieces("docs/formats/service.md, feature level 14");
  pieces.add("skip", service::encode_crash_command({CommandKind::skip, entry, "expiries", 2, true, 77, {5, 1000}}));
  pieces.add("retry", service::encode_crash_command({CommandKind::retry, entry, {}, 0, false, 77}));
  pieces.add("count_crash", service::encode_crash_command({CommandKind::count_crash, {}, "Get", 0, false, 77, {5}}));
  pieces.add("enable", service::encode_crash_command({CommandKind::enable, {}, "Get"}));
  pieces.add("record", service::path_of({entry, 0xabc, 2, entry.next(), 5, base::hash64("expiries")}).data());
  check_golden("service-level-14.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-14.txt"));
  const auto skip = service::decode_crash_command(golden["skip"]);
  REQUIRE(skip);
  CHECK(std::tie(skip->entry, skip->handler, skip->step, skip->is_by_operator, skip->id) == std::tuple(entry, "expiries", 2U, true, 77U));
  CHECK(skip->builds == std::set<std::uint64_t>{5, 1000});
  CHECK_FALSE(service::decode_crash_command(golden["skip"].substr(0, golden["skip"].size() - 1)));
  CHECK(service::parse_crash_record(golden["record"].substr(service::kCrashesDirectory.size() + 1)).value().entry == entry);
}

TEST_CASE("the marks of a full store, the crash of one request and the running note are those of feature level 16") {
  using service::CommandKind;
  using Note = service::RunningNote;
  Pieces pieces("docs/formats/service.md, feature level 16");
  pieces.add("tick", service::encode({CommandKind::tick, 0, 4, service::kTickWithoutGrowth}));
  pieces.add("outbox_result", service::encode_result("charges", {"row", "response", false}));
  const std::uint64_t request = service::request_hash("ann", "request");
  const auto role = static_cast<std::uint64_t>(service::HandlerRole::method);
  pieces.add("count_crash", service::encode_crash_command({CommandKind::count_crash, {}, "Get", role, false, 77, {5}, request}));
  const Note::Slot slot{{base::LogIndex(1), 2, 3, base::LogIndex(4), 5, 6}, 7, 1};
  pieces.add("slot", std::string(reinterpret_cast<const char*>(&slot), sizeof slot));
  check_golden("service-level-16.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-16.txt"));
  CHECK_FALSE(service::decode_result(service::decode(golden["outbox_result"]).value()).value().may_grow);
  CHECK(service::decode_crash_command(golden["count_crash"]).value().request == request);
  CHECK(offsetof(Note::Memory, storing) == 8 * sizeof slot);
  CHECK(offsetof(Note::Memory, deliveries) == 13 * sizeof slot);
  CHECK(sizeof(Note::Memory) == 256 * sizeof slot);
}

TEST_CASE("the commands about work, a parked timer and a held header are those of feature level 17") {
  using service::CommandKind;
  const lockstep::Time time(base::Duration(6));
  service::Header header{"jobs.Queue", 2, 3, 4, 5, time, std::nullopt};
  header.is_held = true;
  Pieces pieces("docs/formats/service.md, feature level 17");
  pieces.add("retry_work", service::encode({CommandKind::retry_work, 0, 300, "expiries"}));
  pieces.add("discard_work", service::encode({CommandKind::discard_work, 0, 300}));
  pieces.add("resume_fill", service::encode({CommandKind::resume_fill, 0, 0, "$by_owner.fill"}));
  pieces.add("release", service::encode(service::Command{CommandKind::release}));
  pieces.add("parked", service::key_of(service::Deadline{time, "expiries", "key", std::string(service::kParkedWhileHeld)}));
  pieces.add("header", service::encode(header));
  check_golden("service-level-17.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-17.txt"));
  CHECK(service::decode(golden["retry_work"]).value().number == 300);
  CHECK(service::decode(golden["release"]).value().kind == CommandKind::release);
  CHECK(service::decode_header(golden["header"]).value().is_held);
}

TEST_CASE("a stored schema, its commands and the applied note are those of feature level 18") {
  using service::CommandKind;
  using service::TableKind;
  service::StoredSchema schema{"jobs.Queue", 3, 2, 5};
  schema.tables["by_body"] = {.kind = TableKind::index, .key = "string,uint64", .table = "jobs", .since = 2, .is_unique = true};
  schema.tables["jobs"] = {.kind = TableKind::table, .key = "uint64", .value = ".Job", .dropped_since = 4, .unrelated_tasks = {"purges"}};
  schema.tables["mails"] = {.kind = TableKind::outbox, .value = ".Job", .response = "bool", .dropped_since = 3, .discards_work = true};
  schema.writes["Put"] = {".Job", 3};
  schema.messages[".Job"][1] = {"part", ".Job", "optional", "choice", true};
  schema.builds = {{0xabc, 4}};
  lockstep::EditRequest edit;
  lockstep::EditRequest::Row& row = *edit.add_rows();
  row.set_table("jobs");
  row.set_key("key");
  row.set_expected_digest(service::row_digest(TableKind::table, "old"));
  row.set_value("new");
  edit.add_rows()->set_erases(true);
  service::AppliedNote note;
  note.write({1, 1, base::StoreGeneration(2), 3, {base::Term(4), base::LogIndex(5)}, {6, 7}});

  Pieces pieces("docs/formats/service.md and docs/formats/schema.md, feature level 18");
  pieces.add("set_version", service::encode({CommandKind::set_version, 0, 3, "jobs.Queue",
                                             service::encode_hooks({{3, "on_version(3)"}}, to_text(schema))}));
  pieces.add("erase_dropped", service::encode({CommandKind::erase_dropped, 0, 256, "mails"}));
  pieces.add("edit", service::encode({CommandKind::edit, 0, 0, {}, edit.SerializeAsString()}));
  pieces.add("note", std::string(reinterpret_cast<const char*>(&note), sizeof note));
  check_golden("service-level-18.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-18.txt"));
  const std::string_view payload = service::decode(golden["set_version"]).value().payload;
  CHECK(service::parse_schema(service::schema_in(payload)).value().hash() == schema.hash());
  CHECK(service::decode_hooks(payload).value().size() == 1);
}

TEST_CASE("a call with an idempotency key is that of feature level 19") {
  const service::CallKey key{"order-7", service::key_id("ann", "order-7"), std::chrono::minutes(10), 1'000'000};
  Pieces pieces("docs/formats/service.md and docs/formats/schema.md, feature level 19");
  pieces.add("call",
             service::encode({.kind = service::CommandKind::call, .name = "Put", .payload = "\x08\x01", .fingerprint = 6, .key = key}));
  pieces.add("schema", to_text(service::StoredSchema{.service = "jobs.Queue", .version = 3, .keys_since = 2}));
  check_golden("service-level-19.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-19.txt"));
  CHECK(service::encode(service::decode(golden["call"]).value()) == golden["call"]);
  CHECK(service::decode(golden["call"]).value().key.value().text == "order-7");
  CHECK(service::parse_schema(golden["schema"]).value().keys_since == 2);
}

TEST_CASE("parked work and a header with a level are those of feature level 20") {
  using service::CommandKind;
  const service::Deadline parked{lockstep::Time(std::chrono::seconds(5)), "due", "key", "error"};
  service::Header header;
  header.name = "jobs.Queue";
  header.is_held = true;
  header.level = 20;
  header.keys_erased_until = lockstep::Time(std::chrono::seconds(7));

  Pieces pieces("docs/formats/service.md, feature level 20");
  pieces.add("retry", service::encode({CommandKind::retry_work, 0xb1d, service::id_of(parked), "due"}));
  pieces.add("error", service::encode_crash_command({CommandKind::confirm_error, base::LogIndex(118), {}, 2}));
  pieces.add("parked", service::key_of(parked));
  pieces.add("id", std::to_string(service::id_of(parked)));
  pieces.add("header", encode(header));
  // Sessions store these.
  pieces.add("exception", std::string(lockstep::detail::kExceptionText));
  pieces.add("refusals", service::handler_crashed().message + service::handler_disabled().message + service::request_refused().message);
  check_golden("service-level-20.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-20.txt"));
  CHECK(service::decode_crash_command(golden["error"]).value().step == 2);
  CHECK(encode(service::decode_header(golden["header"]).value()) == golden["header"]);
}

TEST_CASE("a schema with a history and a header with tasks are those of feature level 21") {
  service::StoredSchema schema{.service = "jobs.Queue", .version = 3, .format = service::SchemaFormat::with_history};
  schema.hooks["on_version(2,copy)"] = 2;
  schema.tables["jobs"] = {.kind = service::TableKind::table, .key = "enum:int32", .value = ".Job", .enums = {{"key0", {{"LOW", {1}}}}}};
  schema.writes["Put"] = {.request = ".Job", .response = ".Job"};
  schema.reads["Get"] = {.request = ".Job", .response = ".Job"};
  schema.messages[".Job"][1] = {.name = "state", .type = "enum", .label = "singular", .json_name = "s", .values = {{"LOST", {-1, true}}}};
  schema.messages[".Job"][2] = {.name = "old", .type = "bool", .label = "singular", .is_removed = true};
  service::Header header;
  header.name = "jobs.Queue";
  header.level = 21;
  header.begun_tasks.emplace().insert("copies");

  Pieces pieces("docs/formats/service.md and docs/formats/schema.md, feature level 21");
  pieces.add("schema", to_text(schema));
  pieces.add("header", encode(header));
  pieces.add("ignore", service::encode({service::CommandKind::ignore_tasks, 0, 3, "scrubs", "copies scrubs "}));
  const service::Command call{.kind = service::CommandKind::call, .name = "Put", .payload = "\x08\x01", .fingerprint = 7, .fields_hash = 9};
  pieces.add("call", service::encode(call));
  check_golden("service-level-21.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-21.txt"));
  CHECK(to_text(service::parse_schema(golden["schema"]).value()) == golden["schema"]);
  CHECK(service::decode_header(golden["header"]).value().begun_tasks == header.begun_tasks);
  CHECK(service::decode(golden["call"]).value().payload == call.payload);
  CHECK(service::request_hash(service::decode(golden["call"]).value()) == 0x9'0000'0007U);
}

TEST_CASE("migrations and a hold of the outboxes have the bytes of feature level 21") {
  using service::TableKind;
  service::StoredSchema schema{.service = "jobs.Queue", .version = 3, .format = service::SchemaFormat::with_history};
  schema.tables["cents"] = {.kind = TableKind::rewrite, .table = "jobs", .since = 3, .dropped_since = 4, .options = {1, true}};
  schema.tables["keys"] = {.kind = TableKind::copy, .table = "old", .since = 2, .target = "jobs"};
  schema.tables["left"] = {.kind = TableKind::value, .value = ".Job", .is_optional = true, .is_removed = true};
  schema.messages[".Job"][9] = {.name = "tries", .type = "int32", .label = "optional", .default_value = "3", .is_extension = true};
  service::Header header;
  header.name = "jobs.Queue";
  header.level = 21;
  header.is_held = header.holds_only_outboxes = true;

  Pieces pieces("docs/formats/service.md and docs/formats/schema.md, migrations");
  pieces.add("schema", to_text(schema));
  pieces.add("header", encode(header));
  pieces.add("release", service::encode({service::CommandKind::release_timers}));
  pieces.add("progress", lockstep::detail::encode(std::tuple(1U, 2U, 3U, 4U, 5U, std::string("key"))));
  check_golden("service-migrations.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-migrations.txt"));
  CHECK(to_text(service::parse_schema(golden["schema"]).value()) == golden["schema"]);
  CHECK(service::decode_header(golden["header"]).value().holds_only_outboxes);
  const lockstep::detail::MigrationProgress progress = lockstep::detail::decode_progress(golden["progress"]).value();
  CHECK(std::tie(progress.counts.read, progress.counts.written, progress.counts.omitted, progress.step_rows, progress.next_key) ==
        std::tuple(1U, 2U, 3U, 4U, "key"));
}

TEST_CASE("entries with an outcome, and the crash record of a write, are those of feature level 23") {
  using service::CommandKind;
  const auto encoded = [](const service::LoggedOutcome& outcome) {
    std::string bytes;
    service::append_outcome(bytes, outcome);
    return bytes;
  };
  const service::Stamp stamp{base::Instant(base::Duration(0x0102)), {0x0304}};
  const std::string call = service::encode({CommandKind::call, 300, 2, "Put", "request", stamp});
  service::Answer response;
  response.begin_response() += "response";
  std::string conditions;
  for (const char* const condition : {"first", "second"}) service::append_condition(conditions, condition);
  std::string changes;
  service::append_change(changes, {service::encode_row({"jobs", "new", "value"}), true, false});
  service::append_change(changes, {service::encode_row({"jobs", "read", std::string(40, 'v')}), true, true});
  service::append_change(changes, {service::encode_row({"ready", "old", {}}), false, false});
  service::Header header;
  header.name = "jobs.Queue";
  header.version = 2;
  header.level = 23;

  Pieces pieces("docs/formats/service.md, feature level 23");
  pieces.add("call", encoded({call, 0xb1d, 1000, 1, false, false, {}, conditions, response.encoded(), changes}));
  pieces.add("error",
             encoded({call, 0xb1d, 1001, 1, false, false, {}, {}, service::Answer::error({rpc::StatusCode::not_found, "no"}).encoded()}));
  pieces.add("wait", encoded({call, 0xb1d, 1002, 1, false, false, {}, {}, service::Answer::wait().encoded()}));
  pieces.add("set_version", encoded({service::encode({CommandKind::set_version, 0, 2, "jobs.Queue"}),
                                     0xb1d,
                                     1003,
                                     3,
                                     true,
                                     false,
                                     encode(header),
                                     {},
                                     service::Answer().encoded()}));
  const auto role = static_cast<std::uint64_t>(service::HandlerRole::write);
  pieces.add("record", service::path_of({{}, 0xabc, role, service::CrashRecord::kNoPromise, 5, base::hash64("Put")}).data());
  // Sessions store it.
  pieces.add("refusal", service::request_crashed().message);
  const std::string drop = service::encode({CommandKind::erase_dropped, 0, 0, "mails"});
  pieces.add("drop", encoded({drop, 0xb1d, 1006, 0, false, true, {}, {}, service::Answer().encoded()}));
  pieces.add("dropped", service::table_tombstone("mails", false));
  pieces.add("dropped_timers", service::table_tombstone("mails", true));
  pieces.add("erased", service::rows_tombstone(std::array<std::uint64_t, 3>{5, 6, 300}));
  pieces.add("park", service::encode({CommandKind::tick, 0xb1d, 1, {}, service::kTickThatParks}));
  pieces.add("unpark", service::encode({CommandKind::tick, 0xb1d, 1, {}, service::kTickThatUnparks}));
  check_golden("service-level-23.txt", pieces.text());

  auto golden = Pieces::read(read_golden("service-level-23.txt"));
  service::LoggedOutcome outcome = service::decode_outcome(golden["call"]).value();
  CHECK(std::tie(outcome.command, outcome.build, outcome.based_on, outcome.write_count, outcome.wakes_all, outcome.header) ==
        std::tuple(call, 0xb1dU, 1000U, 1U, false, ""));
  CHECK(service::Answer::decode(std::string(outcome.answer)).payload() == "response");
  for (const char* const condition : {"first", "second"}) CHECK(service::take_condition(outcome.conditions).value() == condition);
  CHECK(outcome.conditions.empty());
  for (const auto& expected : {std::tuple("new", 5U, true, false), {"read", 40U, true, true}, {"old", 0U, false, false}}) {
    const service::LoggedChange change = service::take_change(outcome.changes).value();
    const service::RowParts row = service::decode_row(change.row).value();
    CHECK(std::tuple(row.key, row.value.size(), change.is_put, change.is_cached) == expected);
  }
  CHECK(outcome.changes.empty());
  CHECK(service::decode(golden["call"]).value().payload == "request");

  CHECK(service::Answer::kind_of(service::decode_outcome(golden["error"]).value().answer) == service::Answer::Kind::error);
  CHECK(service::Answer::kind_of(service::decode_outcome(golden["wait"]).value().answer) == service::Answer::Kind::wait);
  const service::LoggedOutcome raised = service::decode_outcome(golden["set_version"]).value();
  CHECK(raised.wakes_all);
  CHECK(service::decode_header(raised.header).value().has_decisions_of(header));
  CHECK(service::parse_crash_record(golden["record"].substr(service::kCrashesDirectory.size() + 1)).value().is_of_command());
}

TEST_CASE("a truncated or malformed outcome is refused") {
  auto golden = Pieces::read(read_golden("service-level-23.txt"));
  const std::string whole = golden["call"];
  const service::LoggedOutcome outcome = service::decode_outcome(whole).value();
  const auto offset_of = [&whole](std::string_view part) { return static_cast<std::size_t>(part.data() - whole.data()); };
  const auto is_well_formed = [](std::string_view bytes) {
    std::optional<service::LoggedOutcome> decoded = service::decode_outcome(bytes);
    while (decoded && !decoded->changes.empty()) {
      if (!service::take_change(decoded->changes)) return false;
    }
    return decoded && service::decode(bytes);
  };

  // The changes have no count, so only the checksum of the log detects a cut between two of them.
  std::set<std::size_t> ends_of_changes;
  for (std::string_view rest = outcome.changes; !rest.empty(); service::take_change(rest)) ends_of_changes.insert(offset_of(rest));
  REQUIRE_EQ(ends_of_changes.size(), 3);
  for (std::size_t size = 0; size < whole.size(); ++size) {
    CAPTURE(size);
    CHECK_EQ(is_well_formed(std::string_view(whole).substr(0, size)), ends_of_changes.contains(size));
  }

  const auto with_byte = [](std::string bytes, std::size_t offset, char byte) {
    bytes.at(offset) = byte;
    return bytes;
  };
  CHECK(is_well_formed(whole));
  CHECK_FALSE(is_well_formed(with_byte(whole, 0, service::kEntryWithOutcome + 1)));
  CHECK_FALSE(is_well_formed(with_byte(whole, offset_of(outcome.command), service::kEntryWithOutcome)));  // nested
  CHECK_FALSE(is_well_formed(with_byte(whole, offset_of(outcome.command), 3)));                           // the command of a node
  CHECK_FALSE(is_well_formed(with_byte(whole, offset_of(outcome.header) - 2, 2)));                        // an unknown flag
  const std::string& waits = golden["wait"];
  CHECK_FALSE(is_well_formed(with_byte(waits.substr(0, waits.size() - 1), waits.size() - 2, 0)));  // an empty answer
}

}  // namespace formats

// Defines edit_command() (commands.h).
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lib/hosting/dump/options.h"
#include "apps/lib/hosting/evolution/commands.h"
#include "apps/lib/hosting/evolution/edit_file.h"
#include "apps/lib/hosting/evolution/text_file.h"
#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/rpc/base64.h"
#include "core/rpc/client.h"
#include "core/service/inspect/datum.h"
#include "core/service/inspect/row_encoder.h"
#include "core/service/inspect/row_json.h"
#include "core/service/state/edits.h"

namespace hosting::evolution::inline lockstep_internal {

namespace {

// Calls one member, and blocks until the response has come.
class EditClient final : private rpc::ClientCall {
 public:
  EditClient(dump::Options& options, const io::Address& member)
      : world_(*options.cluster->world),
        options_(options.download),
        channel_(world_.world(), member, {.connect_timeout = options_.dial_timeout}, nullptr) {}

  rpc::Status call(const std::string& method, const google::protobuf::Message& request, google::protobuf::Message& response) {
    rpc::CallOptions options;
    options.deadline = world_.world().clock.now() + options_.command_timeout.value_or(std::chrono::seconds(10));
    if (!options_.token.empty()) options.metadata.emplace_back("token", options_.token);
    status_.reset();
    channel_.unary("/lockstep.Edits/" + method, request.SerializeAsString(), options, *this);
    while (!status_) world_.run_turn(std::chrono::seconds(1));

    if (status_->code == rpc::StatusCode::permission_denied || status_->code == rpc::StatusCode::unauthenticated) {
      status_->message = dump::admin_refusal_text(*status_, "edit");
    }
    if (status_->code == rpc::StatusCode::unimplemented) status_->message = "it runs no service";
    if (status_->code == rpc::StatusCode::ok && !response.ParseFromString(message_))
      return {rpc::StatusCode::unknown, "malformed response"};
    return *status_;
  }

 private:
  void on_message(std::string_view message) override { message_ = message; }
  void on_status(const rpc::Status& status) override { status_ = status; }

  client::ClientWorld& world_;
  const dump::DownloadOptions& options_;
  std::string message_;
  std::optional<rpc::Status> status_;
  rpc::Channel channel_;
};

// As `dump` prints it, so that two encodings of one message count as equal. Empty for no row.
std::string dumped_row(const EditLine& line, const std::optional<std::string>& value) {
  if (!value) return {};
  std::string text = R"({"table":")" + line.table->name + "\"";
  service::append_json_member(text, "key", line.table->key, line.key);
  if (line.table->kind != service::TableKind::tasks)
    service::append_json_member(text, "value", line.table->value, canonical_value(line.table->value, *value));
  return text + "}";
}

// A dump shows a far time as a bare number of its units. A date that an operator has typed in other units looks the same, so an edit does not
// store such a time unless the row has it already, or it is the type's limit. `name` is `key` or `value`.
std::string why_far_time_is_refused(const std::string& name, const service::Shape& shape, const std::string& bytes,
                                    std::string_view current) {
  const std::vector<service::Datum> data = service::decode_data(shape, bytes).value_or(std::vector<service::Datum>());
  const std::optional<std::vector<service::Datum>> stored = service::decode_data(shape, current);
  const service::Datum* far = nullptr;
  for (std::size_t i = 0; i < data.size() && far == nullptr; ++i) {
    const std::int64_t units = data[i].signed_number();
    const bool is_limit = units == INT64_MIN || units == INT64_MAX;
    const bool is_stored = stored && (*stored)[i].signed_number() == units;
    if (service::is_far_time(data[i]) && !is_limit && !is_stored) far = &data[i];
  }
  if (far == nullptr) return {};
  return "the " + name + " has the time " + service::time_text(*far) +
         ", which in the table's unit is thousands of years away; write it like " + service::json_example(*far->shape) +
         ", or if it is meant, replace \"" + name + "\" with \"raw_" + name + "\":\"" + rpc::base64_encode(bytes) + "\"";
}

class Edit {
 public:
  explicit Edit(const service::Schema& schema) : declared_(service::declared_schema(schema)) {
    request_.set_schema_hash(declared_.hash());
    declared_.version = 0;  // only the cluster knows which drops have taken effect
  }

  // Reads the line's row, and adds the line unless it changes nothing. `unavailable`: another member may succeed.
  base::Status add(EditClient& client, const EditLine& line) {
    const auto refuse = [&line](const std::string& why) {
      return base::fail(base::Code::invalid, "line " + std::to_string(line.number) + ": " + why);
    };
    if (const std::string why = why_not_editable(declared_, line.table->name, true); !why.empty()) return refuse(why);

    lockstep::ReadRowRequest read;
    read.set_table(line.table->name);
    read.set_key(line.key);
    read.set_schema_hash(request_.schema_hash());
    lockstep::ReadRowResponse current;
    const rpc::Status status = client.call("Read", read, current);
    if (status.code != rpc::StatusCode::ok) return base::fail(base::Code::unavailable, status.message);
    if (current.is_large() && (line.value || line.has_expectation))
      return refuse("the row has more than 1 MiB, so it can only be erased, by its key alone");

    const std::string before = current.is_large()
                                   ? "(the row of line " + std::to_string(line.number) + ", which has more than 1 MiB)"
                                   : dumped_row(line, current.digest().empty() ? std::nullopt : std::optional(current.value()));
    const std::string after = dumped_row(line, line.value);
    if (line.has_expectation && before != dumped_row(line, line.expected)) {
      base::Status unexpected = refuse("the row is not what the line expects: " + (before.empty() ? "it does not exist" : before));
      if (before != after) return unexpected;
      if (expectations_) expectations_ = unexpected;
    }

    lockstep::EditRequest::Row row;
    row.set_table(line.table->name);
    row.set_key(line.key);
    row.set_expected_digest(current.digest());
    if (before == after) {
      if (line.has_expectation) kept_rows_.emplace_back(line.number, row);
      return {};
    }
    if (const std::string why = line.value ? why_not_put(line, current) : ""; !why.empty()) return refuse(why);

    row.set_value(line.value.value_or(""));
    row.set_erases(!line.value);
    *request_.add_rows() = std::move(row);
    if (request_.rows_size() > service::kEditRowsMax || request_.ByteSizeLong() > service::kEditBytesMax) {
      return refuse("an edit changes at most " + std::to_string(service::kEditRowsMax) +
                    " rows and 1 MiB; split the file before this line");
    }
    preview_ += (before.empty() ? "" : "- " + before + "\n") + (after.empty() ? "" : "+ " + after + "\n");
    needs_preview_ = needs_preview_ || !line.has_expectation;
    return {};
  }

  // Prints the preview, and applies it if the flags say so.
  base::Status finish(EditClient& client, const runs::Flags& flags) {
    // A row may equal its line by chance. Only if all do can the file have been applied before.
    if (!expectations_ && !request_.rows().empty()) return expectations_;
    if (!request_.rows().empty()) add_kept_rows();

    const std::string id = base::hex(base::hash64(request_.SerializeAsString()));
    const std::string count = std::to_string(request_.rows_size()) + (request_.rows_size() == 1 ? " row" : " rows");
    const std::string how = "run the command again with --apply --preview " + id;
    base::print("{}", request_.rows().empty() ? "all rows are already as the file has them\n" : preview_);
    if (request_.rows().empty()) return {};
    if (!flags.has("apply")) {
      base::println("this would change {}; to do so, {}", count, how);
      return {};
    }
    if (flags.is_given("preview") ? flags.text("preview") != id : needs_preview_) {
      const std::string why = flags.is_given("preview") ? "the rows or the file differ from that preview" : "a line has no \"expect\"";
      return base::fail(base::Code::invalid, "nothing was changed, because " + why + "; if the changes above are right, " + how);
    }

    lockstep::EditResponse response;
    const rpc::Status status = client.call("Apply", request_, response);
    if (status.code != rpc::StatusCode::ok) {
      const bool is_unknown = status.code == rpc::StatusCode::unavailable || status.code == rpc::StatusCode::deadline_exceeded ||
                              status.code == rpc::StatusCode::unknown || status.code == rpc::StatusCode::cancelled ||
                              status.code == rpc::StatusCode::internal;
      const std::string outcome = is_unknown ? "the edit may have been applied, which a new preview shows: " : "nothing was changed: ";
      return base::fail(base::Code::io, outcome + status.message);
    }
    base::println("changed {}", count);
    return {};
  }

 private:
  // The rows that are only expected share the limits with those that change.
  void add_kept_rows() {
    for (const auto& [number, row] : kept_rows_) {
      *request_.add_kept_rows() = row;
      if (request_.rows_size() + request_.kept_rows_size() <= service::kEditRowsMax && request_.ByteSizeLong() <= service::kEditBytesMax)
        continue;
      request_.mutable_kept_rows()->RemoveLast();
      preview_ += base::format(
          "warning: from line {} on, the expectations of unchanged rows hold now, but are not checked atomically with the edit, which "
          "covers at most {} rows and 1 MiB\n",
          number, service::kEditRowsMax);
      return;
    }
  }

  std::string why_not_put(const EditLine& line, const lockstep::ReadRowResponse& row) const {
    const std::string& current = row.value();
    const service::TableInfo& table = *line.table;
    if (std::string why = why_not_editable(declared_, table.name, false); !why.empty()) return why;
    if (!service::is_decodable(table.key, line.key) || !service::is_decodable(table.value, *line.value))
      return "no handler could read this row";
    const bool is_new_key = row.digest().empty() && !line.has_raw_key;
    if (std::string why = is_new_key ? why_far_time_is_refused("key", table.key, line.key, {}) : ""; !why.empty()) return why;
    if (std::string why = line.has_raw_value ? "" : why_far_time_is_refused("value", table.value, *line.value, current); !why.empty())
      return why;
    if (line.accepts_loss || current.empty() || !is_changed_by_json(table.value, current)) return {};
    return "the stored row has fields that this build lacks, or values that JSON cannot show exactly; to store only what the line has, add \"accept_loss\": true";
  }

  service::StoredSchema declared_;
  lockstep::EditRequest request_;
  std::vector<std::pair<std::size_t, lockstep::EditRequest::Row>> kept_rows_;  // with the numbers of their lines
  std::string preview_;
  bool needs_preview_ = false;
  base::Status expectations_;  // the first one that fails for a row which already equals its line
};

base::Result<int> run_edit(const std::string& program, const service::Schema& schema, const runs::Flags& flags) {
  if (flags.words().size() != 1 || !flags.is_given("endpoints"))
    return runs::usage_error("name one file, and the members with --endpoints");
  dump::Options options;
  const std::string& path = flags.words().front();
  const std::vector<service::TableInfo> catalog = service::catalog_of(schema);
  const base::Result<std::string> text = read_text_file(path);
  const base::Result<std::vector<EditLine>> lines = text ? parse_edit_file(*text, catalog) : base::fail(text.error());
  if (!lines) return report_error(program, path + ": " + lines.error().detail);
  if (const base::Status read = dump::read_cluster(flags, options); !read) return base::fail(read.error());

  std::string failures;
  for (const io::Address& member : options.cluster->members) {
    EditClient client(options, member);
    Edit edit(schema);
    base::Status done;
    for (auto line = lines->begin(); done && line != lines->end(); ++line) done = edit.add(client, *line);
    if (done) done = edit.finish(client, flags);
    if (done) return 0;
    if (done.error().code != base::Code::unavailable) return report_error(program, path + ": " + done.error().detail);
    failures.append(failures.empty() ? "" : "; ").append(to_text(member)).append(": ").append(done.error().detail);
  }
  return report_error(program, failures);
}

}  // namespace

runs::Command edit_command(const std::string& program, const service::Schema& schema) {
  std::vector<runs::Flag> flags = {
      {"apply", "", "change the rows; without it, only print what would change"},
      {"preview", "ID", "apply only if the changes are still those of this preview; required unless each changed line has \"expect\""},
      {"endpoints", "HOST:PORT,...",
       "use the first of these members that allows edits; also https://HOST:PORT, or a member's data directory"},
      {"command-timeout", "TIME", "timeout for each request (default: 10s)"}};
  for (const runs::Flag& flag : dump::connection_flags()) flags.push_back(flag);
  return {.name = "edit",
          .arguments = "FILE --endpoints DATA-DIR",
          .summary = "repair a few rows of a running cluster",
          .description =
              "Puts the rows of the file, which are JSON as `dump` prints it. A line with \"erase\": true erases its row instead, and "
              "\"expect\" gives the value that the row must have, or null for none. The file - is the standard input.\n\n"
              "An edit is one atomic write of up to 16 rows, and no handler checks it. Only an administrator may edit, at a member "
              "with --enable-edit.",
          .flags = std::move(flags),
          .example = "edit rows.jsonl --endpoints /var/lib/member",
          .exit_codes = "0 the preview or the edit has succeeded; 1 it has failed; 2 invalid command line.",
          .run = [program, &schema](const runs::Flags& given) { return run_edit(program, schema, given); }};
}

}  // namespace hosting::evolution

#include "apps/lib/flight/recording.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>

#include "apps/lib/flight/old_pages.h"
#include "io/real/data_directory.h"
#include "io/real/whole_file.h"

namespace flight::inline lockstep_internal {

namespace {

using nlohmann::json;

constexpr std::array<std::string_view, 11> kEndNames = {"none",    "running", "saved", "stopped",   "refused", "failed",
                                                        "crashed", "aborted", "cut",   "discarded", "renewed"};

template <typename T>
bool read_field(const json& object, const char* name, json::value_t type, T& into) {
  const auto found = object.find(name);
  if (found == object.end() || found->type() != type) return false;
  into = found->get<T>();
  return true;
}

// A recording is untrusted input, and copying it creates these paths.
bool is_folder_and_name(const std::string& path) {
  return std::count(path.begin(), path.end(), '/') == 1 && path.front() != '/' && path.back() != '/' && path.front() != '.' &&
         !path.contains("/.");
}

std::optional<Head> head_of(const json& all) {
  using Type = json::value_t;
  Head head;
  json flags;
  json files;
  const bool is_whole = read_field(all, "build", Type::string, head.build) && read_field(all, "member", Type::string, head.member) &&
                        read_field(all, "began_ns", Type::number_unsigned, head.began.nanoseconds) &&
                        read_field(all, "default_host", Type::string, head.default_host) &&
                        read_field(all, "machine_memory_bytes", Type::number_unsigned, head.machine_memory_bytes) &&
                        read_field(all, "has_finder", Type::boolean, head.has_finder) &&
                        read_field(all, "has_fillers", Type::boolean, head.has_placeholders) &&
                        read_field(all, "flags", Type::object, flags) && read_field(all, "files", Type::array, files);
  if (!is_whole) return std::nullopt;
  static_cast<void>(read_field(all, "executable", Type::string, head.executable));
  if (all.contains("service") &&
      !(read_field(all, "service", Type::string, head.service) && read_field(all, "program", Type::string, head.program)))
    return std::nullopt;
  for (const auto& flag : flags.items()) {
    if (!flag.value().is_string()) return std::nullopt;
    head.flags[flag.key()] = flag.value().get<std::string>();
  }
  for (const json& one : files) {
    KeptFile& file = head.files.emplace_back();
    const bool is_file = read_field(one, "path", Type::string, file.path) && read_field(one, "size", Type::number_unsigned, file.size);
    if (!is_file || !is_folder_and_name(file.path)) return std::nullopt;
  }
  return head;
}

End end_of(std::string_view text) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  text = text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
  const std::string_view word = text.substr(0, text.find(' '));
  const auto* const name = std::find(kEndNames.begin(), kEndNames.end(), word);
  if (name == kEndNames.end()) return {};
  return {static_cast<EndKind>(name - kEndNames.begin()), std::string(text.substr(std::min(text.size(), word.size() + 1)))};
}

}  // namespace

std::string_view to_text(EndKind kind) { return kEndNames[static_cast<std::size_t>(kind)]; }

std::string to_words(const End& end) {
  switch (end.kind) {
    case EndKind::none: return "the process was killed, or its machine stopped";
    case EndKind::running: return "the member is running";
    case EndKind::saved: return "the recording was saved while the member was running";
    case EndKind::stopped: return "the member stopped on request";
    case EndKind::renewed: return "the member restarted to begin a new recording";
    case EndKind::refused: return "the member refused to start: " + end.text;
    case EndKind::failed: return "the member stopped itself: " + end.text;
    case EndKind::crashed: return "the member crashed: " + end.text;
    case EndKind::aborted: return "another process ended the member with " + end.text;
    case EndKind::cut: return "the recorder stopped: " + end.text;
    case EndKind::discarded: return "the recorder discarded the recording: " + end.text;
  }
  return {};
}

std::uint64_t Recording::files_bytes() const {
  std::uint64_t bytes = 0;
  for (const KeptFile& file : head.files) bytes += file.size;
  return bytes;
}

bool is_recording(const std::string& path) {
  return ::access((path + kHeadFile).c_str(), F_OK) == 0 || ::access((path + kTapeFile).c_str(), F_OK) == 0;
}

base::Result<Recording> open_recording(const std::string& path) {
  const auto incomplete = [](const base::Error& error) {
    return base::fail(error.code, error.detail + "; pass the whole directory of a recording, as shown by `lockstep flight list DATA-DIR`");
  };
  const base::Result<std::string> text = io::real::read_file(path + kHeadFile);
  if (!text) return incomplete(text.error());
  const json all = json::parse(*text, nullptr, false);
  std::uint64_t format = 0;
  if (read_field(all, "format", json::value_t::number_unsigned, format) && format != kFormatVersion) {
    return base::fail(base::Code::invalid, path + " is a recording of format " + std::to_string(format) + "; use the version that made it");
  }
  std::optional<Head> head = format == 0 ? std::nullopt : head_of(all);
  if (!head)
    return base::fail(base::Code::damaged, path + kHeadFile + " is damaged or was modified; copy the recording again without changing it");
  const base::Result<Descriptor> tape = open_file(path + kTapeFile, O_RDONLY);
  if (!tape) return incomplete(tape.error());
  const bool is_running = ::flock(tape->get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  const base::Result<std::string> ending = io::real::read_file(path + kEndFile);
  if (!ending) return incomplete(ending.error());
  End end = end_of(*ending);
  if (end.kind == EndKind::none && is_running) end.kind = EndKind::running;
  struct stat status{};
  if (::fstat(tape->get(), &status) != 0) return system_failure(path + kTapeFile);
  return Recording{path,
                   std::move(*head),
                   std::move(end),
                   static_cast<std::uint64_t>(status.st_size),
                   {status.st_mtim.tv_sec * 1'000'000'000 + status.st_mtim.tv_nsec},
                   is_running};
}

base::Status write_head(const std::string& path, const Head& head) {
  json all = {{"format", kFormatVersion},
              {"build", head.build},
              {"member", head.member},
              {"began_ns", head.began.nanoseconds},
              {"default_host", head.default_host},
              {"machine_memory_bytes", head.machine_memory_bytes},
              {"has_finder", head.has_finder},
              {"has_fillers", head.has_placeholders},
              {"flags", head.flags},
              {"files", json::array()}};
  if (!head.executable.empty()) all["executable"] = head.executable;
  if (!head.service.empty()) {
    all["service"] = head.service;
    all["program"] = head.program;
  }
  for (const KeptFile& file : head.files) all["files"].push_back({{"path", file.path}, {"size", file.size}});
  return io::real::write_file(path + kHeadFile, all.dump(1, ' ', false, json::error_handler_t::replace) + "\n", io::real::kFileMode);
}

bool write_end(int file, EndKind kind, std::string_view text) {
  std::uint64_t offset = 0;
  for (const std::string_view part : {to_text(kind), std::string_view(" "), text, std::string_view("\n")}) {
    if (!write_at(file, offset, part)) return false;
    offset += part.size();
  }
  return ::ftruncate(file, static_cast<off_t>(offset)) == 0;
}

// Copy the files before reading the old pages, because a running member saves an old page before it writes the new one.
base::Result<std::vector<Descriptor>> restore_files(const Recording& recording,
                                                    const std::function<base::Result<Descriptor>(const KeptFile&)>& create) {
  if (recording.end.kind == EndKind::discarded) return base::fail(base::Code::invalid, recording.path + ": " + to_words(recording.end));
  std::vector<Descriptor> copies;
  for (const KeptFile& file : recording.head.files) {
    const base::Result<Descriptor> from = open_file(recording.path + kFilesDirectory + file.path, O_RDONLY);
    if (!from) return base::fail(from.error());
    base::Result<Descriptor> to = create(file);
    if (!to) return base::fail(to.error());
    if (const base::Status copied = copy_bytes(from->get(), to->get(), file.size); !copied) return base::fail(copied.error());
    copies.push_back(std::move(*to));
  }
  if (const base::Status put = put_back_old_pages(recording.path + kOldPagesFile, copies); !put) return base::fail(put.error());
  return copies;
}

base::Status copy_without_tape(const Recording& recording, const std::string& to) {
  for (const std::string& directory : {to, to + kFilesDirectory}) {
    if (base::Status made = make_directory(directory); !made) return made;
  }
  const base::Result<std::vector<Descriptor>> files = restore_files(recording, [&](const KeptFile& file) {
    const std::string path = to + kFilesDirectory + file.path;
    static_cast<void>(make_directory(std::filesystem::path(path).parent_path()));  // it may exist; the next call reports other failures
    return open_file(path, O_RDWR | O_CREAT | O_EXCL);
  });
  if (!files) return base::fail(files.error());
  const base::Result<Descriptor> end = open_file(to + kEndFile, O_WRONLY | O_CREAT);
  if (!end) return base::fail(end.error());
  const EndKind kind = recording.end.kind == EndKind::running ? EndKind::saved : recording.end.kind;
  if (!write_end(end->get(), kind, recording.end.text)) return system_failure("write " + to + kEndFile);
  return write_head(to, recording.head);
}

}  // namespace flight

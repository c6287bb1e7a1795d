#include "io/real/profile_text.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/base/varint.h"

namespace io::real::inline lockstep_internal {

namespace {

std::string thread_name(const CpuProfile& profile, pid_t thread) {
  const auto found = std::ranges::find_if(profile.threads, [thread](const CpuProfile::ThreadName& one) { return one.thread == thread; });
  return found == profile.threads.end() ? "thread" : found->name;
}

// A return address points after the call, which may already be in the next function.
std::uintptr_t frame_address(const StackSample& sample, std::size_t frame) {
  const auto address = reinterpret_cast<std::uintptr_t>(sample.frames[frame]);
  return frame == 0 || address == 0 ? address : address - 1;
}

std::string name_or_address(const Symbols& symbols, std::uintptr_t address) {
  std::string name = symbols.name_at(address);
  return name.empty() ? "0x" + base::hex(address) : name;
}

// These functions append fields in protobuf's wire format.
void append_number(std::string& out, unsigned field, std::uint64_t value) {
  base::append_varint(out, field << 3U);
  base::append_varint(out, value);
}
void append_bytes(std::string& out, unsigned field, std::string_view bytes) {
  base::append_varint(out, field << 3U | 2U);
  base::append_varint(out, bytes.size());
  out += bytes;
}

class PprofWriter {
 public:
  PprofWriter(const CpuProfile& profile, const Symbols& symbols) : profile_(profile), symbols_(symbols) { text(""); }

  std::string write() {
    const std::string count_type = value_type("samples", "count");
    const std::string time_type = value_type("cpu", "nanoseconds");
    append_bytes(out_, 1, count_type);
    append_bytes(out_, 1, time_type);
    write_samples();
    for (const std::string& each : strings_) append_bytes(out_, 6, each);
    append_number(out_, 9, static_cast<std::uint64_t>(profile_.began.nanoseconds));
    append_number(out_, 10, static_cast<std::uint64_t>(profile_.length.count()));
    append_bytes(out_, 11, time_type);
    append_number(out_, 12, kPeriodNanoseconds);
    return std::move(out_);
  }

 private:
  static constexpr auto kPeriodNanoseconds = static_cast<std::uint64_t>(CpuProfile::kPeriod.count());
  using Stack = std::pair<std::uint64_t, std::vector<std::uint64_t>>;  // the thread's name, and locations

  // Returns the index in the string table, which starts at 0.
  std::uint64_t text(const std::string& text) {
    const auto [known, is_new] = string_ids_.emplace(text, strings_.size());
    if (is_new) strings_.push_back(text);
    return known->second;
  }
  std::string value_type(const std::string& type, const std::string& unit) {
    std::string bytes;
    append_number(bytes, 1, text(type));
    append_number(bytes, 2, text(unit));
    return bytes;
  }
  // Returns the location ID, which starts at 1.
  std::uint64_t location(std::uintptr_t address) {
    const auto [known, is_new] = locations_.emplace(address, locations_.size() + 1);
    if (!is_new) return known->second;
    const std::uint64_t name = text(name_or_address(symbols_, address));
    const auto [function, is_new_function] = functions_.emplace(name, functions_.size() + 1);
    if (is_new_function) {
      std::string bytes;
      append_number(bytes, 1, function->second);
      append_number(bytes, 2, name);
      append_number(bytes, 3, name);
      append_bytes(out_, 5, bytes);
    }
    std::string line;
    append_number(line, 1, function->second);
    std::string bytes;
    append_number(bytes, 1, known->second);
    append_number(bytes, 3, address);
    append_bytes(bytes, 4, line);
    append_bytes(out_, 4, bytes);
    return known->second;
  }
  void write_samples() {
    std::map<Stack, std::uint64_t> counts;
    for (const StackSample* const sample : profile_.samples) {
      Stack stack{text(thread_name(profile_, sample->thread)), {}};
      for (std::size_t frame = 0; frame < sample->depth; ++frame) stack.second.push_back(location(frame_address(*sample, frame)));
      ++counts[std::move(stack)];
    }
    const std::uint64_t thread_key = text("thread");
    for (const auto& [stack, count] : counts) {
      std::string bytes;
      for (const std::uint64_t id : stack.second) append_number(bytes, 1, id);
      append_number(bytes, 2, count);
      append_number(bytes, 2, count * kPeriodNanoseconds);
      std::string label;
      append_number(label, 1, thread_key);
      append_number(label, 2, stack.first);
      append_bytes(bytes, 3, label);
      append_bytes(out_, 2, bytes);
    }
  }

  const CpuProfile& profile_;
  const Symbols& symbols_;
  std::string out_;
  std::map<std::string, std::uint64_t> string_ids_;
  std::vector<std::string> strings_;
  std::map<std::uintptr_t, std::uint64_t> locations_;
  std::map<std::uint64_t, std::uint64_t> functions_;  // by name
};

}  // namespace

std::string pprof_bytes(const CpuProfile& profile, const Symbols& symbols) { return PprofWriter(profile, symbols).write(); }

std::string folded_stacks(const CpuProfile& profile, const Symbols& symbols) {
  std::map<std::uintptr_t, std::string> names;
  std::map<std::string, std::uint64_t> counts;
  for (const StackSample* const sample : profile.samples) {
    std::string stack = thread_name(profile, sample->thread);
    for (std::size_t frame = sample->depth; frame-- > 0;) {
      const std::uintptr_t address = frame_address(*sample, frame);
      std::string& name = names[address];
      if (name.empty()) {
        name = name_or_address(symbols, address);
        std::ranges::replace(name, ';', ':');
      }
      stack += ";" + name;
    }
    ++counts[stack];
  }
  std::string text;
  for (const auto& [stack, count] : counts) text += stack + " " + std::to_string(count) + "\n";
  return text;
}

}  // namespace io::real

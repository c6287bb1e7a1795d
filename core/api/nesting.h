// core/api/nesting.h: measures how deeply a serialized message nests, including the contents of each google.protobuf.Any.
//
// Protobuf's parser limits nesting, but treats the content of an Any as bytes. Its printers unpack that content, keep a copy for each
// level, and count the depth anew in each. So a message of some hundred kilobytes can exhaust their memory or their stack.
#pragma once

#include <climits>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

namespace lockstep::detail {

inline constexpr int kMessageDepthMax = 100;  // the limit of protobuf's parser
inline constexpr int kAnyDepthMax = 32;

enum class Nesting : std::uint8_t { within_limits, too_deep, malformed };

// Reads the wire format without copying it. The content of an Any counts only if this program has its type.
class NestingCheck {
 public:
  static Nesting of(const google::protobuf::Descriptor& type, std::string_view bytes) { return NestingCheck().check_bytes(type, bytes); }

 private:
  using Input = google::protobuf::io::CodedInputStream;
  using Wire = google::protobuf::internal::WireFormatLite;

  Nesting check_bytes(const google::protobuf::Descriptor& type, std::string_view bytes) const {
    if (bytes.size() > INT_MAX) return Nesting::malformed;
    Input in(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
    return check_fields(type, bytes, in);
  }

  // Reads up to the end of `bytes`, or of a group in them. `in` reads `bytes`.
  Nesting check_fields(const google::protobuf::Descriptor& type, std::string_view bytes, Input& in) const {
    if (depth_ > kMessageDepthMax) return Nesting::too_deep;
    const bool is_any = type.well_known_type() == google::protobuf::Descriptor::WELLKNOWNTYPE_ANY;
    std::string_view any_url;
    std::string_view any_value;
    while (static_cast<std::size_t>(in.CurrentPosition()) < bytes.size()) {
      const std::uint32_t tag = in.ReadTag();
      const int number = Wire::GetTagFieldNumber(tag);
      const Wire::WireType wire_type = Wire::GetTagWireType(tag);
      if (wire_type == Wire::WIRETYPE_END_GROUP) return is_group_ ? Nesting::within_limits : Nesting::malformed;
      const google::protobuf::FieldDescriptor* const field = find_field(type, number);
      const google::protobuf::Descriptor* const field_type = field != nullptr ? field->message_type() : nullptr;

      Nesting nesting = Nesting::within_limits;
      if (wire_type == Wire::WIRETYPE_LENGTH_DELIMITED) {
        int size = 0;
        if (!in.ReadVarintSizeAsInt(&size)) return Nesting::malformed;
        const std::string_view value = bytes.substr(static_cast<std::size_t>(in.CurrentPosition()), static_cast<std::size_t>(size));
        if (!in.Skip(size)) return Nesting::malformed;
        if (is_any && number == 1) any_url = value;
        if (is_any && number == 2) any_value = value;
        if (field_type != nullptr) nesting = nested_check(false).check_bytes(*field_type, value);
      } else if (wire_type == Wire::WIRETYPE_START_GROUP && field_type != nullptr) {
        nesting = nested_check(true).check_fields(*field_type, bytes, in);
      } else if (!Wire::SkipField(&in, tag)) {
        nesting = Nesting::malformed;
      }
      if (nesting != Nesting::within_limits) return nesting;
    }
    return is_any ? check_content(any_url, any_value) : Nesting::within_limits;
  }

  static const google::protobuf::FieldDescriptor* find_field(const google::protobuf::Descriptor& type, int number) {
    return type.IsExtensionNumber(number) ? type.file()->pool()->FindExtensionByNumber(&type, number) : type.FindFieldByNumber(number);
  }

  Nesting check_content(std::string_view url, std::string_view value) const {
    const std::string name(url.substr(url.rfind('/') + 1));
    const google::protobuf::Descriptor* const type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(name);
    if (type == nullptr) return Nesting::within_limits;
    NestingCheck content = nested_check(false);
    ++content.any_depth_;
    return content.any_depth_ > kAnyDepthMax ? Nesting::too_deep : content.check_bytes(*type, value);
  }

  NestingCheck nested_check(bool is_group) const {
    NestingCheck inner = *this;
    ++inner.depth_;
    inner.is_group_ = is_group;
    return inner;
  }

  // These describe the message that is being read.
  int depth_ = 0;
  int any_depth_ = 0;
  bool is_group_ = false;
};

}  // namespace lockstep::detail

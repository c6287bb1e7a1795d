// core/api/short_text.h: a protobuf message as one line of text, the same with every protobuf release.
//
// Traces and histories store this text, and the simulator hashes and compares it. Protobuf's own debug strings are unsuitable: current
// releases add a random marker to them, so that they cannot be parsed.
#pragma once

#include <string>

#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include "core/api/nesting.h"

namespace lockstep::detail {

// Returns the bytes that ShortDebugString() returns in protobuf 3.21. TextFormat parses them, unless the message has unknown fields.
// If the message exceeds the limits of nesting.h, each Any is shown as its type and its bytes.
inline std::string short_text(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  printer.SetExpandAny(NestingCheck::of(*message.GetDescriptor(), message.SerializePartialAsString()) != Nesting::too_deep);
  std::string text;
  static_cast<void>(printer.PrintToString(message, &text));  // Only an output stream can fail.
  if (text.ends_with(' ')) text.pop_back();
  return text;
}

}  // namespace lockstep::detail

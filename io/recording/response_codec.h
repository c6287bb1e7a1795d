// io/recording/response_codec.h: encodes and decodes each type of call result in a recording.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/codec.h"
#include "core/base/result.h"
#include "io/network.h"

namespace io::recording::inline lockstep_internal {

inline void put(base::ByteWriter& out, std::uint64_t value) { out.u64(value); }
inline void put(base::ByteWriter& out, bool value) { out.u8(value ? 1 : 0); }
inline void put(base::ByteWriter& out, const std::string& value) { out.bytes(value); }
inline void put(base::ByteWriter& out, const Address& value) {
  out.bytes(value.host);
  out.u16(value.port);
  out.u8(static_cast<std::uint8_t>(value.security));
}
inline void put(base::ByteWriter& out, const std::vector<std::string>& value) {
  out.u32(static_cast<std::uint32_t>(value.size()));
  for (const std::string& one : value) out.bytes(one);
}
inline void put(base::ByteWriter& out, const base::Error& value) {
  out.u8(static_cast<std::uint8_t>(value.code));
  out.bytes(value.detail);
}
inline void put(base::ByteWriter& out, const base::Status& value) {
  out.u8(value ? 1 : 0);
  if (!value) put(out, value.error());
}
template <typename T>
void put(base::ByteWriter& out, const base::Result<T>& value) {
  out.u8(value ? 1 : 0);
  if (value) put(out, *value);
  else put(out, value.error());
}

inline void take(base::ByteReader& in, std::uint64_t& value) { value = in.u64(); }
inline void take(base::ByteReader& in, bool& value) { value = in.u8() != 0; }
inline void take(base::ByteReader& in, std::string& value) { value = in.bytes(); }
inline void take(base::ByteReader& in, Address& value) {
  value.host = in.bytes();
  value.port = in.u16();
  value.security = static_cast<Security>(in.u8());
}
inline void take(base::ByteReader& in, std::vector<std::string>& value) {
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) value.emplace_back(in.bytes());
}
inline void take(base::ByteReader& in, base::Error& value) {
  value.code = static_cast<base::Code>(in.u8());
  value.detail = in.bytes();
}
inline void take(base::ByteReader& in, base::Status& value) {
  if (in.u8() != 0) return;
  base::Error error{base::Code::io, ""};
  take(in, error);
  value = base::fail(std::move(error));
}
template <typename T>
void take(base::ByteReader& in, base::Result<T>& value) {
  if (in.u8() != 0) {
    T good{};
    take(in, good);
    value = std::move(good);
    return;
  }
  base::Error error{base::Code::io, ""};
  take(in, error);
  value = base::fail(std::move(error));
}

template <typename T>
std::string to_bytes(const T& value) {
  std::string bytes;
  base::ByteWriter out(bytes);
  put(out, value);
  return bytes;
}
template <typename T>
T from_bytes(std::string_view bytes) {
  base::ByteReader in(bytes);
  T value{};
  take(in, value);
  return value;
}

// The result of a call after the recording has ended, as if the machine had crashed.
template <typename T>
struct Dead {
  static T answer() { return T{}; }
};
template <typename T>
struct Dead<base::Result<T>> {
  static base::Result<T> answer() { return base::fail(base::Code::io, "the recording has ended"); }
};

}  // namespace io::recording

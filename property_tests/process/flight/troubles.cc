// A library for LD_PRELOAD that gives a good build bad days.
//
// Keys plant crashes, in the daemon and in its replay alike: with /planted/on-the-loop and /planted/in-a-job a library call fails that the
// server asserts on, and /planted/fault is a fault of the processor. Files in the directory LOCKSTEP_TROUBLES switch faults of the disk on:
// `syncs-fail` and `tape-hangs`.
#include <dlfcn.h>
#include <nghttp2/nghttp2.h>
#include <pthread.h>
#include <sqlite3.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

bool has_read_planted_key = false;

template <typename Function>
Function* next(Function& /*ours*/, const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

bool holds(const void* bytes, std::size_t size, std::string_view key) {
  return std::string_view(static_cast<const char*>(bytes), size).find(key) != std::string_view::npos;
}

bool is_on(const char* trouble) {
  const char* const directory = std::getenv("LOCKSTEP_TROUBLES");
  return directory != nullptr && ::access((std::string(directory) + "/" + trouble).c_str(), F_OK) == 0;
}

}  // namespace

extern "C" {

ssize_t nghttp2_session_mem_recv(nghttp2_session* session, const uint8_t* bytes, size_t size) {
  static auto* const real = next(nghttp2_session_mem_recv, "nghttp2_session_mem_recv");
  has_read_planted_key = has_read_planted_key || holds(bytes, size, "/planted/on-the-loop");
  return real(session, bytes, size);
}

int nghttp2_session_set_stream_user_data(nghttp2_session* session, int32_t stream, void* data) {
  static auto* const real = next(nghttp2_session_set_stream_user_data, "nghttp2_session_set_stream_user_data");
  return has_read_planted_key ? NGHTTP2_ERR_INVALID_ARGUMENT : real(session, stream, data);
}

int sqlite3_bind_blob64(sqlite3_stmt* statement, int position, const void* bytes, sqlite3_uint64 size, void (*release)(void*)) {
  static auto* const real = next(sqlite3_bind_blob64, "sqlite3_bind_blob64");
  if (holds(bytes, size, "/planted/fault"))
    *static_cast<volatile char*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 0;
  return holds(bytes, size, "/planted/in-a-job") ? SQLITE_MISUSE : real(statement, position, bytes, size, release);
}

int fdatasync(int file) {
  static auto* const real = next(fdatasync, "fdatasync");
  if (!is_on("syncs-fail")) return real(file);
  errno = EIO;
  return -1;
}

ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t offset) {
  static auto* const real = next(pwrite64, "pwrite64");
  char thread[16] = {};
  ::pthread_getname_np(::pthread_self(), thread, sizeof thread);
  while (std::string_view(thread) == "flight recorder" && is_on("tape-hangs")) ::usleep(10'000);
  return real(file, bytes, size, offset);
}
}

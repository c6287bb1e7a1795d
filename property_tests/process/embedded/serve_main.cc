// A daemon whose main() has work before and after serve(), for processes_test.py. Its first argument is a database of its own,
// or `heap-limit`, with which it first uses SQLite after the member has.
#include <sqlite3.h>

#include <cstdio>
#include <string_view>

#include "core/service/testing/test_features.h"

namespace {

void use_own_database(const char* path, const char* when) {
  sqlite3* database = nullptr;
  const bool works =
      sqlite3_open(path, &database) == SQLITE_OK &&
      sqlite3_exec(database, "create table if not exists t(x); insert into t values (1)", nullptr, nullptr, nullptr) == SQLITE_OK;
  sqlite3_close(database);
  std::fprintf(stderr, "%s: SQLite %s\n", when, works ? "works" : "fails");
}

void try_heap_limit() {
  constexpr int kLimitBytes = 64 << 20;
  sqlite3_hard_heap_limit64(kLimitBytes);
  void* const block = sqlite3_malloc(2 * kLimitBytes);
  std::fprintf(stderr, "the heap limit %s\n", block == nullptr ? "holds" : "has no effect");
  sqlite3_free(block);
}

const struct AtExit {
  ~AtExit() { std::fputs("static objects are destroyed\n", stderr); }
} kAtExit;

}  // namespace

int main(int argc, char** argv) {
  int exit_code = 0;
  if (std::string_view(argv[1]) == "heap-limit") {
    exit_code = lockstep::serve<service::testing::Features>(argc - 1, argv + 1);
    try_heap_limit();
    return exit_code;
  }

  use_own_database(argv[1], "before");
  for (int round = 0; round < 2; ++round) {
    exit_code = lockstep::serve<service::testing::Features>(argc - 1, argv + 1);
    std::fprintf(stderr, "serve() has returned %d\n", exit_code);
    use_own_database(argv[1], "after");
  }
  return exit_code;
}

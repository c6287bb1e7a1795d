// The main() of every unit-test program.
#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

#include <cstdlib>

int main(int argc, char** argv) {
  doctest::Context context(argc, argv);
  // The short form leaves out each TEST_CASE("…" * doctest::test_suite("slow")). See "Short forms" in CONTRIBUTING.md.
  if (std::getenv("SHORT_TESTS") != nullptr) context.addFilter("test-suite-exclude", "slow");
  return context.run();
}

// Compiles only with a compiler and a standard library that Lockstep supports. Meson, CMake and ./run all try it before they build.
#include <version>

#if defined(__clang__) && __clang_major__ < 22
#error "Clang is too old"
#endif
#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE < 16
#error "GCC or its libstdc++ is too old"
#endif

int main() { return 0; }

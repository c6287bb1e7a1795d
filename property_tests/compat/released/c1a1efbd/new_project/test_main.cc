// doctest's main(). It has a file of its own, so that a change of the service does not compile it again.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

# The stages of `./test --all` on Debian 12, in parallel jobs, and `./test --full` on Debian 13.
name: tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # The checkout belongs to another user than the container's root, and git would refuse to read it.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: '*'

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: buildpack-deps:bookworm-scm  # Debian 12 with git
      options: --privileged --init  # tests mount small disks, and create network namespaces
    strategy:
      fail-fast: false
      matrix:
        stages: [tree clang-tidy, tsan, asan, gcc slowest, promises]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the linters and the test of the previous release read the history
      - uses: ./.github/actions/setup
        with:
          cache: ${{ matrix.stages }}
      - run: ./test --all ${{ matrix.stages }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs of ${{ matrix.stages }}
          path: |
            build*/*.log
            build*/meson-logs/*.txt
            build*/**/*.trace.json

  debian-13:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: buildpack-deps:trixie-scm  # Debian 13 with git
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          cache: debian-13
      - run: ./test --full
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs of Debian 13
          path: |
            build/*.log
            build/meson-logs/*.txt
            build/**/*.trace.json

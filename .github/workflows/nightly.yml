# The stages of `./test --nightly`, and a campaign with fresh seeds.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

env:
  # The checkout belongs to another user than the container's root, and git would refuse to read it.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: '*'

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: buildpack-deps:bookworm-scm  # Debian 12 with git
      options: --privileged --init  # tests mount small disks, and create network namespaces
    strategy:
      fail-fast: false
      matrix:
        # GitHub ends a job after six hours, so the long tests run in four parts.
        stages: [long-1, long-2, long-3, long-4, slowest-full digests, asan-unit asan-sim, asan-process, tsan-embedded, fuzzers, file-by-file, conda-gcc, conda-clang]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the upgrade test builds the previous release
      - uses: ./.github/actions/setup
        with:
          cache: ${{ matrix.stages }}
      - run: ./test --nightly ${{ matrix.stages }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs of ${{ matrix.stages }}
          path: |
            build*/*.log
            build*/meson-logs/*.txt
            build*/**/*.trace.json
            build/property_tests/external/robustness/*/*.log
            build/property_tests/external/robustness/*/history*
            build/property_tests/process/power_cuts/failed-*/

  campaign:
    runs-on: ubuntu-24.04
    container: buildpack-deps:bookworm-scm
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          cache: campaign
      - run: .ci/campaign.sh 480
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: campaign
          path: build/campaign

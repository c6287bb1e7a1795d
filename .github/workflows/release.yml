# Builds the packages, the tarball and the image for both architectures. For a tag, it attaches them to a draft release.
name: release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

env:
  # The checkout belongs to another user than the container's root, and git would refuse to read it.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: '*'

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      image: buildpack-deps:bookworm-scm  # Debian 12 with git
      options: --privileged  # for buildah
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3  # the script gets GCC and Python from conda-forge
        with:
          init-shell: none
      - run: .ci/release.sh "$TAG"
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
      - uses: actions/upload-artifact@v7
        with:
          name: lockstep-${{ runner.arch }}
          path: build/release

  attach:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          path: build/releases
      - run: .ci/attach.sh "$TAG" build/releases/*
        env:
          TAG: ${{ github.ref_name }}
          GH_TOKEN: ${{ github.token }}

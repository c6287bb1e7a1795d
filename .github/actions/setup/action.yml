name: setup
description: Restores the compiler cache and installs Go and micromamba. The scripts install Debian's packages themselves.

inputs:
  cache:
    description: Names the compiler cache. Jobs that build the same way should share one.
    required: true

runs:
  using: composite
  steps:
    - uses: actions/cache@v6
      with:
        path: ~/.cache/ccache
        key: ccache-${{ inputs.cache }}-${{ runner.arch }}-${{ github.sha }}
        restore-keys: ccache-${{ inputs.cache }}-${{ runner.arch }}-
    # Go builds the etcd that tests compare with.
    - uses: actions/setup-go@v7
      with:
        go-version: stable
        cache: false
    # With it, the scripts install GCC, CMake and Python, and at night Kubernetes, an S3 server, Node.js and Maven.
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none

# .ci/prepare.sh: sourced by ./run and ./test. What both need before anything can be built: Debian's
# packages, a build directory, and a way to do long work quietly that shows what went wrong.
#
# The caller has set `root` to the top of the tree, and `set -euo pipefail`.

# What the server and its tests are built from. Debian 12's names.
packages_build=(g++ meson ninja-build pkg-config ccache dpkg-dev
  protobuf-compiler libprotobuf-dev libsqlite3-dev libnghttp2-dev libssl-dev libcrypt-dev nlohmann-json3-dev
  libjemalloc-dev libcxxopts-dev libyaml-dev libexpected-dev libabsl-dev libxxhash-dev zlib1g-dev librapidcheck-dev doctest-dev)
# Real clients that the tests drive against a real server.
packages_test=(etcd-client python3-etcd3 nghttp2-client curl)
# What only the tests of `./test --full` need, including the linters (property_tests/lint).
packages_full=(python3-cryptography libcurl4-openssl-dev openssl iproute2 groff-base
  clang-format-14 python3-flake8 python3-mypy python3-pip python3-venv python3-grpc-tools)
# The second compiler and its linter.
packages_clang=(clang clang-tidy-14)
# The sanitizers' runtimes. The test of the packages verifies the service's unit, and builds a project with CMake. HAProxy, which is
# only unpacked, needs the last two.
# One example has tests in GoogleTest, and one test runs gdb.
packages_all=(libgtest-dev gdb libclang-rt-14-dev systemd cmake liblua5.3-0 libopentracing-c-wrapper0)
# A browser for the pages of `lockstep report` and of servers, a proxy, and an application of etcd. The release a10446b, which an upgrade
# test builds, needs yaml-cpp. The test of the container image packs, unpacks and runs it. That of a new project's image makes its own base.
# The power cuts make three file systems, and the kubelet runs in an emulated machine.
packages_nightly=(chromium haproxy patroni libyaml-cpp-dev buildah umoci crun debootstrap
  e2fsprogs xfsprogs btrfs-progs qemu-system-x86 python3-yaml)

# require_packages NAME...: installs those that dpkg does not know as installed; usually none.
require_packages() {
  local missing=() name state
  if ! command -v dpkg-query >/dev/null; then
    echo "This is not a Debian system, so nothing is installed for you. Needed are the equivalents of: $*"
    return 0
  fi
  for name in "$@"; do
    state=$(dpkg-query -W -f='${db:Status-Status}' "$name" 2>/dev/null || true)
    [ "$state" = installed ] || missing+=("$name")
  done
  [ ${#missing[@]} -gt 0 ] || return 0

  local as_root=()
  if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null; then
      echo "Some packages are missing, and there is neither root nor sudo to install them. As root, please run:"
      echo "  apt-get update && apt-get install --no-install-recommends ${missing[*]}"
      return 1
    fi
    as_root=(sudo)
  fi
  echo "installing: ${missing[*]}"
  quietly "$root/build/packages.log" install_packages || return
  # A configured directory has not found the new libraries. Without this file, `configure` looks for them again.
  rm -f "$root"/build*/options.txt
}
# These two use `as_root` and `missing` of require_packages.
install_packages() {
  # The lists of a fresh machine are empty or old; only then is an update worth its time.
  apt_install || { "${as_root[@]}" apt-get update && apt_install; }
}
apt_install() {
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "${missing[@]}"
}

# unpack FOLDER PACKAGE PROGRAM: a package of Debian's release below build/. Unpacked, not installed: it would start a service of its own, on the
# ports of ./run if it is etcd. Without it the tests that need it cannot run, and this says so.
unpack() {
  local into=$root/build/$1 package=$2 program=$3
  [ ! -x "$into/$program" ] || return 0
  mkdir -p "$into"
  if ! (cd "$into" && apt-get download "$package" && dpkg -x "$package"_*.deb .) 2>&1 | tee "$into/log" | show_progress; then
    tail -n 5 "$into/log"
    echo "no package $package: the tests that need it cannot run"
  elif [ -f "$root/build/build.ninja" ]; then
    # The directory is configured, and meson has found no such program.
    quietly "$root/build/setup.log" meson setup --reconfigure "$root/build" "$root"
  fi
}

# The etcd that we follow, with its tools. Debian's is older, so Go builds it from its module proxy: about a minute of one core, once.
build_etcd_3_7() {
  local into=$root/build/etcd-3.7 version
  [ ! -x "$into/etcd" ] || [ ! -x "$into/etcdutl" ] || return 0
  version=$(go env GOVERSION 2>/dev/null | grep -oE '^go1\.[0-9]+' | cut -d. -f2 || true)
  if [ "${version:-0}" -lt 24 ]; then
    echo "no Go of 1.24 or newer to build etcd 3.7.1 with: the tests that compare with it are skipped"
    return 0
  fi
  mkdir -p "$into/source"
  quietly "$into/log" make_etcd_3_7 "$into" || echo "etcd 3.7.1 could not be built: the tests that compare with it are skipped"
}
make_etcd_3_7() (  # a shell of its own: it changes the directory
  local into=$1 module=go.etcd.io/etcd
  cd "$into/source" || return
  export CGO_ENABLED=0
  [ -f go.mod ] || go mod init compared || return
  go get "$module/server/v3@v3.7.1" "$module/etcdctl/v3@v3.7.1" "$module/etcdutl/v3@v3.7.1" &&
    go build -o "$into/etcdctl" "$module/etcdctl/v3" && go build -o "$into/etcdutl" "$module/etcdutl/v3" && go build -o "$into/etcd" "$module/server/v3"
)

# Kubernetes, an S3 server, rclone, actionlint, and the toolchains of the clients in other languages, from conda-forge into build/tools.
# They come last in PATH.
use_conda_tools() {
  local into=$root/build/tools
  local tools=(kubernetes-server=1.34 kubernetes-client=1.34 kubernetes-node=1.34 seaweedfs rclone actionlint)
  command -v npm >/dev/null || tools+=(nodejs=20)
  command -v mvn >/dev/null && command -v javac >/dev/null || tools+=(maven openjdk=17)
  local cargo_minor
  cargo_minor=$(cargo --version 2>/dev/null | grep -oE '^cargo 1\.[0-9]+' | cut -d. -f2 || true)
  [ "${cargo_minor:-0}" -ge 78 ] || tools+=(rust)  # Debian's cargo cannot read our lock file
  if ! command -v micromamba >/dev/null; then
    echo "no micromamba to install these with: ${tools[*]}. The tests that need them are skipped, unless they are in PATH"
  elif ! grep -qsxF "${tools[*]}" "$into/installed"; then
    rm -rf "$into"
    quietly "$into.log" micromamba create --yes --prefix "$into" --override-channels --channel conda-forge "${tools[@]}" &&
      echo "${tools[*]}" >"$into/installed" || echo "these could not be installed: ${tools[*]}. The tests that need them are skipped"
  fi
  PATH=$PATH:$into/bin
  [ ! -x "$into/bin/cargo" ] || export CARGO=$into/bin/cargo RUSTC=$into/bin/rustc
}

# configure DIRECTORY COMPILER [MESON OPTION...]: creates a build directory, or gives an existing one these options. An empty COMPILER
# stands for $CXX.
configure() {
  local directory=$root/$1 compiler=$2
  shift 2
  mkdir -p "$directory"
  if [ ! -f "$directory/build.ninja" ]; then
    [ -z "$compiler" ] || compiler=$(compiler_command "$compiler")
    quietly "$directory/setup.log" env CXX="${compiler:-$CXX}" meson setup "$directory" "$root" "$@"
  elif [ $# -gt 0 ] && [ "$*" != "$(cat "$directory/options.txt" 2>/dev/null)" ]; then
    quietly "$directory/setup.log" meson setup --reconfigure "$directory" "$root" "$@"
  fi
  [ $# -eq 0 ] || echo "$*" >"$directory/options.txt"
}

# compiler_command COMPILER: prints how to call it. These settings save time, and do not change the objects.
compiler_command() {
  local words=("$1") allocator=(env LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always)
  # GCC collects no garbage until its heap has twice this many KiB.
  [ "$1" != g++ ] || words+=(--param=ggc-min-heapsize=655360)
  ! command -v ccache >/dev/null || words=(ccache "${words[@]}")
  # jemalloc with huge pages, unless the loader or jemalloc reports a problem.
  [ -n "$("${allocator[@]}" env true 2>&1)" ] || words=("${allocator[@]}" "${words[@]}")
  echo "${words[*]}"
}

# Prints how many compilers may run at once: one for each core, and for each 2.5 GiB of the machine's or the container's memory.
default_jobs() {
  local kib limit jobs
  kib=$(awk '/^MemTotal:/ { print $2 }' /proc/meminfo)
  limit=$(cat /sys/fs/cgroup/memory.max 2>/dev/null || true)
  if [[ $limit =~ ^[0-9]+$ ]] && ((limit / 1024 < kib)); then
    kib=$((limit / 1024))
  fi
  jobs=$((kib / (2560 * 1024)))
  ((jobs <= $(nproc))) || jobs=$(nproc)
  echo $((jobs > 0 ? jobs : 1))
}
export BUILD_JOBS=${BUILD_JOBS:-$(default_jobs)}

# Two checkouts of the same source share what was compiled. So do ./run and ./test, though only ./test makes warnings errors.
export CCACHE_BASEDIR=$root CCACHE_NOHASHDIR=1 CCACHE_IGNOREOPTIONS='-Werror --param=ggc-*'

# quietly LOG COMMAND...: sends the output to LOG, shows the progress, and prints the end of the output if the command fails.
quietly() {
  local log=$1 status=0
  shift
  mkdir -p "$(dirname "$log")"
  "$@" 2>&1 | tee "$log" | show_progress || status=$?
  if [ $status -ne 0 ]; then
    # What ninja says about a failure begins with the first FAILED line.
    if grep -q '^FAILED: ' "$log"; then
      sed -n '/^FAILED: /,$p' "$log" | head -n 80
    else
      tail -n 40 "$log"
    fi
    echo "failed: $*"
    echo "the full log is in $log"
  fi
  return $status
}
# Shows the newest line of its input: in place on a terminal, and otherwise at intervals, also while no line arrives.
progress_seconds=15
show_progress() {
  local line newest=working shown=$((SECONDS / progress_seconds))
  # `read` returns more than 128 after its timeout, and 1 at the end of the input.
  while IFS= read -r -t 1 line || [ $? -gt 128 ]; do
    newest=${line:-$newest}
    if [ -t 1 ]; then
      printf '\r\033[K%.*s' "$(( ${COLUMNS:-80} - 1 ))" "$SECONDS s: $newest"
    elif [ $((SECONDS / progress_seconds)) -ne $shown ]; then
      shown=$((SECONDS / progress_seconds))
      printf '  %.120s\n' "$SECONDS s: $newest"
    fi
  done
  [ ! -t 1 ] || printf '\r\033[K'
}

# .ci/prepare.sh: sourced by ./run and ./test. What both need before anything can be built:
# packages, a build directory, and a way to do long work quietly that shows what went wrong.
#
# The caller has set `root` to the top of the tree, and `set -euo pipefail`.

. "$(dirname "${BASH_SOURCE[0]}")/packages.sh"
. "$(dirname "${BASH_SOURCE[0]}")/python.sh"

# unpack FOLDER PACKAGE PROGRAM: a package of Debian's release below build/. Unpacked, not installed: it would start a service of its own, on the
# ports of ./run if it is etcd. Without it the tests that need it cannot run, and this says so.
unpack() {
  local into=$root/build/$1 package=$2 program=$3
  [ ! -x "$into/$program" ] || return 0
  # Its program would need the libraries that only apt installs.
  [[ ${LOCKSTEP_PACKAGES:-apt} == apt && ! -f $root/build/uses-conda ]] && command -v apt-get >/dev/null || return 0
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

# Kubernetes, an S3 server, rclone, actionlint, Node.js and Java, from conda-forge into build/tools.
# They come last in PATH.
use_conda_tools() {
  local into=$root/build/tools
  local tools=(kubernetes-server=1.34 kubernetes-client=1.34 kubernetes-node=1.34 seaweedfs rclone actionlint)
  command -v npm >/dev/null || tools+=(nodejs=26)
  command -v mvn >/dev/null && command -v javac >/dev/null || tools+=(maven openjdk=25)
  if ! command -v micromamba >/dev/null; then
    echo "no micromamba to install these with: ${tools[*]}. The tests that need them are skipped, unless they are in PATH"
  elif ! grep -qsxF "${tools[*]}" "$into/installed"; then
    rm -rf "$into"
    run_conda_installer micromamba create "$into" "${tools[@]}" &&
      echo "${tools[*]}" >"$into/installed" || echo "these could not be installed: ${tools[*]}. The tests that need them are skipped"
  fi
  PATH=$PATH:$into/bin
}

# configure DIRECTORY COMPILER [MESON OPTION...]: creates a build directory, or gives an existing one these options. COMPILER is `clang` or
# empty. An empty one stands for $CXX; without that, for the downloaded GCC, the compiler that the directory already has, or the system's.
configure() {
  local directory=$root/$1 compiler=${CXX-} before
  if [ "$2" = clang ]; then
    compiler=$("$root/.ci/clang.sh")
  elif [ -z "$compiler" ] && [ -x "$root/build-toolchain/bin/g++" ]; then
    compiler=$root/build-toolchain/bin/g++
  fi
  shift 2
  # It counts as an option, because ./run may have configured the directory before ./test installed the tests' Python.
  set -- "$@" ${LOCKSTEP_PYTHON:+"-Dpython=$LOCKSTEP_PYTHON"}
  mkdir -p "$directory"
  before=$(cat "$directory/compiler.txt" 2>/dev/null || true)
  if [ -f "$directory/build.ninja" ] && [ -n "$compiler" ] && [ "$compiler" != "$before" ]; then
    echo "${directory#"$root"/}/ changes its compiler to $compiler, so everything is built again"
    rm "$directory/build.ninja"
  fi
  if [ ! -f "$directory/build.ninja" ]; then
    compiler=${compiler:-$(default_compiler)}
    rm -rf "$directory/meson-private" "$directory/options.txt"
    # With Python's full path, Ninja also works in a shell that has another PATH.
    quietly "$directory/setup.log" env CXX="$(compiler_command "$compiler")" \
      meson setup "$directory" "$root" "-Dpython=$(command -v "$(current_python)")" "$@"
    echo "$compiler" >"$directory/compiler.txt"
  elif [ $# -gt 0 ] && [ "$*" != "$(cat "$directory/options.txt" 2>/dev/null)" ]; then
    quietly "$directory/setup.log" meson setup --reconfigure "$directory" "$root" "$@"
  fi
  [ $# -eq 0 ] || echo "$*" >"$directory/options.txt"
}

# compiler_command COMPILER: prints how to call it. These settings save time, and do not change the objects.
compiler_command() {
  local words=("$1") allocator=(env LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always)
  # GCC collects no garbage until its heap has twice this many KiB.
  [[ $($1 --version) != *'Free Software Foundation'* ]] || words+=(--param=ggc-min-heapsize=655360)
  [[ $1 == *ccache* ]] || ! command -v ccache >/dev/null || words=(ccache "${words[@]}")
  # jemalloc with huge pages, unless the loader or jemalloc reports a problem.
  [ -n "$("${allocator[@]}" env true 2>&1)" ] || words=("${allocator[@]}" "${words[@]}")
  echo "${words[*]}"
}

# Prints how many compilers may run at once: one for each core, and for each 2.5 GiB of the machine's or the container's memory.
default_jobs() {
  local kib limit jobs
  kib=$(sed -n 's/^MemTotal: *\([0-9]*\).*/\1/p' /proc/meminfo)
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
export CCACHE_BASEDIR=$root CCACHE_NOHASHDIR=1 CCACHE_IGNOREOPTIONS='-Werror -Wno-error=* --param=ggc-*'
# In the C locale Python would set LC_CTYPE for the builds of ./test, and ccache takes another locale for another compilation.
export PYTHONCOERCECLOCALE=0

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

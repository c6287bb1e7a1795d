# .ci/packages.sh: provides the packages of packages.txt, from the system, from apt or from conda-forge. prepare.sh sources it.

# set_up GROUP...: provides these groups of packages.txt, or says what is missing and fails.
#
# LOCKSTEP_PACKAGES chooses the source of the libraries: `apt`, `conda`, or `none`, which installs nothing. Without it, the first of these
# applies:
#
#   conda        if build/ already uses it
#   apt          if it offers the libraries that the system lacks, and this user may install them
#   the system   if it lacks no library
#   conda
#
# conda's libraries come with its tools. With the system's libraries, only the tools that are too old come from conda-forge.
set_up() {
  local source=${LOCKSTEP_PACKAGES-} missing
  case $source in
    '') [ ! -f "$root/build/uses-conda" ] || source=conda ;;
    apt | conda | none) ;;
    *) echo "LOCKSTEP_PACKAGES is '$source'. Set it to apt, conda or none, or unset it."; return 1 ;;
  esac
  if [ "$source" != conda ]; then
    use_downloaded_tools
    if [ "$source" != none ] && command -v dpkg-query >/dev/null; then
      install_offered_packages "$@" || return
    fi
    missing=$(missing_requirements "$@")
    # Only a compiler can look for the headers. If anything else is missing too, the tools alone would not help.
    if [ -n "$missing" ] && [ "$source" != none ] && [ -n "$(conda_installer)" ] && ! has_old_cxx &&
      ! grep -qvE '^(tool|header):' <<<"$missing"; then
      download_tools $(sed -n 's/^tool:\([a-z]*\).*/\1/p' <<<"$missing") || return
      missing=$(missing_requirements "$@")
    fi
    if [ -z "$missing" ]; then
      note_conda_use no
      return 0
    fi
    if [ -n "$source" ] || [ -z "$(conda_installer)" ] || has_old_cxx; then
      explain_missing_requirements "$missing" "$source"
      return 1
    fi
  fi

  create_conda_environment "$root/build-conda" || return
  activate_conda_environment "$root/build-conda"
  export CXX=${CXX:-$root/build-conda/bin/g++}
  export CCACHE_DIR=$root/build-conda-cache/ccache CCACHE_TEMPDIR=$root/build-conda-cache/ccache/tmp
  export CCACHE_COMPILERCHECK=content  # each installation gives the compiler another time
  note_conda_use yes
}

# note_conda_use yes|no: after a change, `configure` starts afresh, because Meson remembers the programs and libraries that it has found.
note_conda_use() {
  local note=$root/build/uses-conda before=no
  [ ! -f "$note" ] || before=yes
  [ "$1" != $before ] || return 0
  mkdir -p "$root/build"
  rm -f "$note" "$root/build/build.ninja"
  [ "$1" = no ] || touch "$note"
}

# package_rows GROUP...: prints the rows of these groups, without the column of the group.
package_rows() {
  local group rest
  while read -r group rest; do
    [[ -z $group || " $* " != *" $group "* ]] || echo "$rest"
  done <"$root/.ci/packages.txt"
}

# debian_packages GROUP...: prints their names in Debian.
debian_packages() {
  local debian
  package_rows "$@" | while read -r debian _; do [ "$debian" = - ] || echo "${debian%>=*}"; done
}

# --- what the system has ------------------------------------------------------------------------------

# Prints the compiler that `configure` uses by default.
default_compiler() {
  if [ -n "${CXX-}" ]; then
    echo "$CXX"
  elif command -v g++ >/dev/null; then
    echo g++
  else
    echo c++
  fi
}

# No download can replace a compiler that the user has chosen.
has_old_cxx() {
  [ -n "${CXX-}" ] && ! has_requirement tool:gcc
}

# is_version_at_least VERSION OLDEST
is_version_at_least() {
  [ -n "$1" ] && printf '%s\n' "$2" "$1" | sort --version-sort --check=silent
}

# has_requirement REQUIREMENT: of the last column of packages.txt.
has_requirement() {
  local name=${1#*:}
  case $1 in
    tool:gcc) $(default_compiler) -E "$root/apps/packages/cmake/check_compiler.cc" ;;
    tool:cmake) is_version_at_least "$(cmake --version | sed -n 's/^cmake version //p')" 4.4 ;;
    # A version manager may have the program without that version, so this runs it. Debian has ensurepip in a separate package.
    tool:python) "$(current_python)" -c 'import ensurepip' ;;
    program:*'>='*) is_version_at_least "$("${name%>=*}" --version)" "${name#*>=}" ;;
    program:*) command -v "$name" ;;
    module:*) "${PKG_CONFIG:-pkg-config}" --exists "$name" ;;
    header:*) printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$name" | $(default_compiler) ${CPPFLAGS-} ${CXXFLAGS-} -E -xc++ - ;;
  esac >/dev/null 2>&1
}

# missing_requirements GROUP...: prints `REQUIREMENT DEBIAN-PACKAGE` for each that the system lacks.
missing_requirements() {
  local debian requirement
  package_rows "$@" | while read -r debian _ requirement; do
    [ "$requirement" = - ] || has_requirement "$requirement" || echo "$requirement $debian"
  done
}

# explain_missing_requirements LINES SOURCE: the lines are those of missing_requirements.
explain_missing_requirements() {
  local requirement debian names=()
  echo "This machine lacks what the build needs:"
  while read -r requirement debian; do
    [ "$debian" = - ] || names+=("${debian%>=*}")
    case $requirement in
      tool:gcc) requirement="GCC 16, or Clang 22 with the libstdc++ of GCC 16${CXX:+, as \$CXX, which is '$CXX'}" ;;
      tool:cmake) requirement='CMake 4.4' ;;
      tool:python) requirement="the program $(current_python)" ;;
      module:*) requirement="the pkg-config module ${requirement#*:}" ;;
      *:*) requirement="the ${requirement/:/ }" ;;
    esac
    # Without a compiler, it is not known whether a header is missing.
    [[ $requirement == 'the header'* && $1 == *tool:gcc* ]] || echo "  $requirement"
  done <<<"$1"
  if grep -qvE '^(tool|header):' <<<"$1" || [[ $1 == *header:* && $1 != *tool:gcc* ]]; then
    echo "On Debian 12 or later, root can install the libraries and the build tools:"
    echo "  apt-get update && apt-get install --no-install-recommends ${names[*]}"
  fi
  if has_old_cxx; then
    echo "Unset CXX, and run this command again."
  elif [ -n "$(conda_installer)" ]; then
    echo "Install what is missing, or unset LOCKSTEP_PACKAGES, which is '$2'."
  else
    echo "Install what is missing, or put micromamba, mamba or conda in PATH, and run this command again. It then uses conda-forge, without root."
    echo "micromamba is a single file: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
  fi
}

# --- apt ----------------------------------------------------------------------------------------------

# uninstalled_packages NAME...: prints those that dpkg does not know as installed; usually none.
uninstalled_packages() {
  local name
  for name in "$@"; do
    # A package may have a line for each architecture.
    [[ $(dpkg-query -W -f=' ${db:Status-Status}' "$name" 2>/dev/null) == *' installed'* ]] || echo "$name"
  done
}

# Sets the caller's `as_root` to the words that precede a command of root. Fails if this user cannot become root.
become_root() {
  as_root=()
  [ "$(id -u)" -ne 0 ] || return 0
  command -v sudo >/dev/null || return 1
  as_root=(sudo)
  ! sudo -n true 2>/dev/null || return 0
  echo "sudo is needed to install packages with apt. LOCKSTEP_PACKAGES=conda or LOCKSTEP_PACKAGES=none avoids that."
  sudo true
}

# apt_offers NAME[>=VERSION]
apt_offers() {
  local version
  version=$(LC_ALL=C apt-cache policy "${1%>=*}" 2>/dev/null | sed -n '/^  Candidate: [0-9]/ { s/^  Candidate: \([0-9]*:\)\?//p; q }')
  [ -n "$version" ] && { [[ $1 != *'>='* ]] || is_version_at_least "$version" "${1#*>=}"; }
}

# install_offered_packages GROUP...: installs those that apt offers. It installs none if this user may not, or if the system would still
# lack a requirement. Fails only if apt fails.
install_offered_packages() {
  local uninstalled debian requirement as_root wanted=() refused=$root/build/not-offered.txt
  uninstalled=$(uninstalled_packages $(debian_packages "$@"))
  # An earlier run has asked apt for these.
  [ ! -f "$refused" ] || uninstalled=$(grep -vxFf "$refused" <<<"$uninstalled" || true)
  [ -n "$uninstalled" ] && become_root || return 0

  # The lists of a fresh machine are empty or old. If some source cannot be reached, the others may still be enough.
  quietly "$root/build/packages.log" "${as_root[@]}" apt-get update || true
  local not_offered=()
  while read -r debian _ requirement; do
    if grep -qxF -- "${debian%>=*}" <<<"$uninstalled" && apt_offers "$debian"; then
      wanted+=("${debian%>=*}")
    elif [ "$requirement" = - ]; then
      ! grep -qxF -- "$debian" <<<"$uninstalled" || not_offered+=("$debian")
    elif [ "$debian" != - ] && ! has_requirement "$requirement" && ! apt_offers "$debian"; then
      echo "apt does not offer $debian"
      return 0
    fi
  done < <(package_rows "$@")

  [ ${#wanted[@]} -eq 0 ] || apt_install "${wanted[@]}" || return
  if [ ${#not_offered[@]} -gt 0 ]; then
    echo "apt does not offer these, so the tests that need them count as skipped: ${not_offered[*]}"
    printf '%s\n' "${not_offered[@]}" >>"$refused"
  fi
}

# require_packages NAME...: for the scripts that need Debian. Installs these packages, or fails.
require_packages() {
  local missing as_root
  if ! command -v dpkg-query >/dev/null; then
    echo "This is not a Debian system, so nothing is installed for you. Needed are the equivalents of: $*"
    return 0
  fi
  missing=($(uninstalled_packages "$@"))
  [ ${#missing[@]} -gt 0 ] || return 0
  if ! become_root; then
    echo "Some packages are missing, and this user cannot install them. As root, please run:"
    echo "  apt-get update && apt-get install --no-install-recommends ${missing[*]}"
    return 1
  fi
  quietly "$root/build/packages.log" "${as_root[@]}" apt-get update || true
  apt_install "${missing[@]}"
}

# apt_install NAME...: uses the caller's `as_root`.
apt_install() {
  echo "installing: $*"
  quietly "$root/build/packages.log" "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@" || return
  # A configured directory has not found the new libraries. Without this file, `configure` looks for them again.
  rm -f "$root"/build*/options.txt
}

# --- conda-forge --------------------------------------------------------------------------------------

# Prints the program that can create an environment, or nothing.
conda_installer() {
  type -P micromamba || type -P mamba || type -P conda || echo "${MAMBA_EXE:-${CONDA_EXE-}}"
}

# Puts the tools of earlier downloads first in PATH.
use_downloaded_tools() {
  [[ ! -d $root/build-toolchain/bin || $PATH == "$root/build-toolchain/bin:"* ]] || export PATH=$root/build-toolchain/bin:$PATH
}

# download_tools TOOL...: those of apps/packages/toolchain.sh.
download_tools() {
  [ $# -gt 0 ] || return 0
  echo "downloading from conda-forge into build-toolchain/, because this machine's are missing or too old: $*"
  with_conda_cache "$root/build-toolchain-cache" "$root/apps/packages/toolchain.sh" "$root/build-toolchain" "$@" || return
  use_downloaded_tools
}

# create_conda_environment PREFIX [PACKAGE...]: installs these and all packages of packages.txt, unless PREFIX has them. One environment
# serves all modes, because a later installation could replace a library that build/ has been compiled with.
create_conda_environment() {
  local prefix=$1 packages=("${@:2}") names platform installer
  case $(uname -sm) in
    'Linux x86_64') platform=linux-64 ;;
    'Linux aarch64') platform=linux-aarch64 ;;
    *) echo "conda-forge's environment is defined only for Linux on x86-64 and arm64."; return 1 ;;
  esac
  while read -r _ names _; do
    names=${names//@platform@/$platform}
    [ "$names" = - ] || packages+=(${names//,/ })
  done < <(package_rows build test full all)

  # The list is written last, so an interrupted installation is resumed.
  local list=$prefix/lockstep-packages.txt action=create
  if [ -f "$list" ] && ! printf '%s\n' "${packages[@]}" | grep -qvxFf "$list"; then
    return 0
  fi
  installer=$(conda_installer)
  if [ -z "$installer" ]; then
    echo "Put micromamba, mamba or conda in PATH, which installs the compiler and the libraries from conda-forge."
    return 1
  fi
  [ ! -f "$prefix/conda-meta/history" ] || action=install
  echo "downloading about 300 MB from conda-forge into ${prefix#"$root"/}/, which will hold 1.5 GB: ${packages[*]}"
  run_conda_installer "$installer" $action "$prefix" "${packages[@]}" || return
  printf '%s\n' "${packages[@]}" >"$list"
}

# run_conda_installer PROGRAM ACTION PREFIX PACKAGE...: it writes only into PREFIX and PREFIX-cache.
run_conda_installer() {
  with_conda_cache "$3-cache" "$1" "$2" --yes --prefix "$3" --override-channels --channel conda-forge "${@:4}"
}

# with_conda_cache CACHE COMMAND...: micromamba registers each environment in the home directory, and no setting prevents that. So the
# command gets a home of its own in CACHE, with links to the user's settings for mirrors and proxies.
with_conda_cache() {
  local cache=$1 settings
  mkdir -p "$cache/home/.conda"
  for settings in .condarc .mambarc .conda/.condarc .config .netrc; do
    [ ! -e "${HOME-}/$settings" ] || ln -sfn "${HOME-}/$settings" "$cache/home/$settings"
  done
  quietly "$cache/install.log" env HOME="$cache/home" MAMBA_ROOT_PREFIX="$cache" CONDA_PKGS_DIRS="$cache/pkgs" XDG_CACHE_HOME="$cache" \
    "${@:2}"
}

# activate_conda_environment PREFIX: makes builds use its programs and libraries. The caller chooses the compiler.
activate_conda_environment() {
  local prefix=$1
  export PATH=$prefix/bin:$PATH
  # pkg-config.bin is the program without conda's wrapper, which would add the system's modules. The caller's PKG_CONFIG_PATH still applies.
  export PKG_CONFIG=$prefix/bin/pkg-config.bin PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig:$prefix/share/pkgconfig
  export CMAKE_PREFIX_PATH=$prefix${CMAKE_PREFIX_PATH:+:$CMAKE_PREFIX_PATH}
  # The compilers read these two themselves, so they also apply to a script that calls $CXX without flags.
  export CPLUS_INCLUDE_PATH=$prefix/include LIBRARY_PATH=$prefix/lib
  # An rpath rather than LD_LIBRARY_PATH, which would make the system's programs load these libraries too.
  export LDFLAGS="-L$prefix/lib -Wl,-rpath,$prefix/lib -Wl,-rpath-link,$prefix/lib${LDFLAGS:+ $LDFLAGS}"
}

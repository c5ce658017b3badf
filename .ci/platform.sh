# shellcheck shell=bash disable=SC2034
# Describes the platforms for which a release is built, and installs their compilers.

export REGISTRY_CACHE=${REGISTRY_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/twin-city-registry}
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$REGISTRY_CACHE/target}
tools=$REGISTRY_CACHE/tools-dist
all_platforms=(linux-x86_64 linux-aarch64 windows-x86_64)

fail() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

# use_platform PLATFORM
# Sets these variables:
#   triple         Rust's name of the platform
#   gcc            the common start of the commands of its compiler and binutils
#   sysroot        the folder with its C library (Linux only)
#   program_names  the programs that a release has for it
#   suffix         the ending of a program's file name
use_platform() {
  platform=$1 program_names=(registry-node registryctl) suffix='' sysroot=''
  case $platform in
    linux-x86_64)
      triple=x86_64-unknown-linux-gnu
      gcc=$tools/gcc/bin/x86_64-conda-linux-gnu
      sysroot=$tools/gcc/x86_64-conda-linux-gnu/sysroot
      ;;
    linux-aarch64)
      triple=aarch64-unknown-linux-gnu
      gcc=$tools/gcc-aarch64/bin/aarch64-conda-linux-gnu
      sysroot=$tools/gcc-aarch64/aarch64-conda-linux-gnu/sysroot
      ;;
    windows-x86_64) triple=x86_64-pc-windows-gnu gcc=x86_64-w64-mingw32 program_names=(registryctl) suffix=.exe ;;
    *) fail "there is no platform \"$platform\": choose one of ${all_platforms[*]}" ;;
  esac
}

# need_command COMMAND DEBIAN-PACKAGE...
# Installs the packages if the command is missing.
need_command() {
  ! command -v "$1" >/dev/null || return 0
  local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=600)
  [ "$(id -u)" = 0 ] || apt=(sudo -n "${apt[@]}")
  { "${apt[@]}" update && "${apt[@]}" install -y --no-install-recommends "${@:2}"; } >/dev/null ||
    fail "$1 is missing and could not be installed: install ${*:2} (Debian's names) and run again"
}

install_compiler() {
  [ "$(uname -sm)" = "Linux x86_64" ] || fail "releases are built on Linux on x86-64"
  case $platform in
    linux-x86_64) [ -x "$gcc-g++" ] || .ci/from-conda "$tools/gcc" gxx_linux-64=13 sysroot_linux-64=2.17 ;;
    linux-aarch64)
      [ -x "$gcc-g++" ] ||
        .ci/from-conda "$tools/gcc-aarch64" gxx_impl_linux-aarch64=14.3.0 sysroot_linux-aarch64=2.17
      ;;
    windows-x86_64) need_command "$gcc-gcc" gcc-mingw-w64-x86-64-win32 ;;
  esac
}

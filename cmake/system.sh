# Installs what the build and the tests need, choosing packages by what the system offers. `dev` sources this file.

source cmake/tools.sh

build_packages=(build-essential ninja-build ccache pkgconf libssl-dev libsqlite3-dev libspdlog-dev libfmt-dev
  libcli11-dev libre2-dev libpcre2-dev libisal-dev libmimalloc-dev libgtest-dev libgmock-dev libldap-dev
  zlib1g-dev libsnappy-dev liblz4-dev libzstd-dev libqpid-proton11-dev)
test_packages=(amqp-specs git openssl sqlite3)
# Programs that may have come from elsewhere, and the package that brings each.
browser_programs=(chromium:chromium)

has_apt() {
  command -v dpkg-query >/dev/null
}

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

# require_root ADVICE: fails with the advice if this user cannot install packages.
require_root() {
  [ "$(id -u)" != 0 ] && ! command -v sudo >/dev/null || return 0
  echo "dev: there is no sudo, so root has to $1" >&2
  return 1
}

# exclusively COMMAND...: phases that run side by side install and build one at a time.
exclusively() {
  if [ -n "${has_lock:-}" ]; then
    "$@"
    return
  fi
  mkdir -p build
  local has_lock=yes
  {
    flock 9
    "$@" 9>&-
  } 9>build/lock
}

apt_get() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get -o Acquire::Retries=3 -qq "$@"
}

# install_packages [APT_OPTION...] PACKAGE...
install_packages() {
  apt_get install -y --no-install-recommends "$@"
}

update_package_lists() {
  require_root "run: apt-get update" || return
  [ -n "${has_fresh_lists:-}" ] || apt_get update >&2
  has_fresh_lists=yes
}

installed() { # installed PACKAGE...: prints those that are installed.
  dpkg-query -W -f='${Status} ${Package}\n' "$@" 2>/dev/null | sed -n 's/^install ok installed //p' || true
}

offered() { # offered PACKAGE...: prints those that apt can install.
  LC_ALL=C apt-cache policy "$@" 2>/dev/null |
    awk '/^[^ ]/ { name = $1; sub(/:.*/, "", name) } $1 == "Candidate:" && $2 != "(none)" { print name }'
}

offered_after_update() { # offered_after_update PACKAGE...
  exclusively update_package_lists && offered "$@"
}

# Installs what is missing of the packages named; without any it takes no network and no time.
need() {
  [ $# != 0 ] || return 0
  if ! has_apt; then
    echo "dev: this system has no apt; these packages or their like have to be there: $*" >&2
    return
  fi
  local present missing=() package
  present=$(installed "$@")
  for package in "$@"; do
    grep -qxF "$package" <<<"$present" || missing+=("$package")
  done
  [ ${#missing[@]} = 0 ] && return
  require_root "run: apt-get install --no-install-recommends ${missing[*]}"
  echo "dev: installing ${missing[*]}"
  exclusively update_package_lists
  exclusively install_packages "${missing[@]}"
}

# need_programs PROGRAM:PACKAGE...: a program may also be the path of any file, and a package one of the tools.
need_programs() {
  local entry packages=()
  for entry in "$@"; do
    if [ -n "${tool_table[${entry#*:}]:-}" ]; then
      need_tool "${entry#*:}"
    elif [[ $entry != /* || ! -e ${entry%%:*} ]] && ! command -v "${entry%%:*}" >/dev/null; then
      packages+=("${entry#*:}")
    fi
  done
  need "${packages[@]}"
}

# choose_version PATTERN VERSION...: sets $version to the first one whose package is installed, or else to the
# first one that apt offers. The pattern is the package's name, with %s for the version.
choose_version() {
  local pattern=$1 names among found
  shift
  # shellcheck disable=SC2059
  mapfile -t names < <(printf "$pattern\n" "$@")
  for among in installed offered offered_after_update; do
    found=$($among "${names[@]}") || return
    for version in "$@"; do
      ! grep -qxF "${pattern/\%s/$version}" <<<"$found" || return 0
    done
  done
  echo "dev: this system offers none of the packages from ${names[0]} to ${names[-1]}" >&2
  return 1
}

# Debian 12's default Boost is too old, and its 1.81 is in no later system.
need_boost() {
  local version=
  ! has_apt || choose_version libboost%s-dev 1.{81..99}
  need libboost{,-json,-url,-context}"$version"-dev "$@"
}

# choose_clang PROGRAM: sets $llvm to the suffix of Clang's programs, such as -22. It is empty on a system without apt.
choose_clang() {
  local version
  llvm=
  has_apt || return 0
  # shellcheck disable=SC2046
  choose_version "$1-%s" $(sed -n 's/^set(coney_clang_versions \(.*\))$/\1/p' cmake/clang.cmake)
  llvm=-$version
}

# need_clang [TOOL...]: the compiler with its linker, sanitizers and fuzzer, and such tools as clang-tidy.
need_clang() {
  choose_clang clang
  local tools=(clang lld llvm "$@")
  need "${tools[@]/%/$llvm}" "libclang-rt$llvm-dev"
}

# Debian 12 itself has libraft 0.15, which loses committed entries; the right one is in its backports.
# These are named to apt for this one command, unless the system knows them anyway. CMake checks the result.
need_libraft() {
  has_apt && ! grep -qs raft_step /usr/{,local/}include/raft.h || return 0
  if grep -qs '^VERSION_CODENAME=bookworm' /etc/os-release; then
    exclusively install_backported_libraft
  else
    need libraft-dev
  fi
}

install_backported_libraft() {
  local parts
  require_root "add bookworm-backports to apt's sources, and run: apt-get install -t bookworm-backports libraft-dev"
  parts=$(mktemp -d)
  cp /etc/apt/sources.list.d/* "$parts" 2>/dev/null || true
  apt-cache policy | grep bookworm-backports >/dev/null ||
    echo 'deb http://deb.debian.org/debian bookworm-backports main' >"$parts/coney-backports.list"
  echo "dev: installing libraft-dev"
  apt_get -o Dir::Etc::sourceparts="$parts" update
  install_packages -o Dir::Etc::sourceparts="$parts" -t bookworm-backports libraft-dev
  rm -r "$parts"
}

need_to_build() { # need_to_build [PACKAGE...]
  need_boost "${build_packages[@]}" "$@"
  need_libraft
  need_tools gcc cmake python
  [ "$dashboard" = OFF ] || need_tools nodejs
}

# need_for_suites [ARGUMENT...]: the programs that conformance/run needs with these arguments.
need_for_suites() {
  need openssl
  need_tools python
  local needs
  needs=$(conformance/run --needs "$@")
  # shellcheck disable=SC2086
  need_programs $needs
}

# Unpacks Debian's arm64 libraries into build/packages/arm64. Some cannot be installed beside the system's own.
# GCC's libraries come from conda-forge, in the version of the system's compiler.
need_arm64_libraries() {
  need mmdebstrap qemu-user
  need_tools gcc
  local root=build/packages/arm64 libraries version
  version=$(version_of gcc | cut -d . -f 1)
  [ ! -d "$root/gcc-$version" ] || return 0
  command -v micromamba >/dev/null || { echo "dev: install micromamba" >&2 && return 1; }
  libraries=$(printf '%s\n' "${build_packages[@]}" libboost{-json,-url,-context}1.81-dev libc6-dev | grep -e -dev$)
  rm -rf $root $root.download
  mkdir -p build/packages
  mmdebstrap --variant=extract --architectures=arm64 --skip=check/qemu --include="$libraries libraft-dev/bookworm-backports" \
    bookworm $root.download "deb http://deb.debian.org/debian bookworm"{,-backports}" main"
  local link
  find $root.download -lname '/*' | while read -r link; do ln -sfnr "$root.download$(readlink "$link")" "$link"; done
  conda_install "$PWD/$root.download/gcc-$version" --platform linux-aarch64 --no-deps \
    {libgcc,libstdcxx}{,-devel_linux-aarch64}"=$version"
  cp "$root.download/gcc-$version"/lib/lib{stdc++.so.6,gcc_s.so.1} --remove-destination $root.download/lib/aarch64-linux-gnu
  mv $root.download $root
}

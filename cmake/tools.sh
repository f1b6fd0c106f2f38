# Provides the compilers and interpreters, of which Debian's are too old. system.sh sources this file.
#
# A tool on the PATH is used if its version fits. Otherwise it comes from conda-forge, into a folder that serves every
# checkout. Only the programs that are named here get onto the PATH, so all libraries remain the system's.

tool_folder=$cache/tools
PATH=$tool_folder/bin:$PATH

# Each tool has its oldest version, the command that prints its version, and its programs.
declare -A tool_table=(
  [gcc]="16:g++ -dumpfullversion:gcc g++ cc c++"
  [cmake]="4.4:cmake --version:cmake ctest"
  [python]="$(<.python-version):python3 --version:python3"
  [nodejs]="26:node --version:node npm npx"
  [go]="1.27:go version:go"
  [openjdk]="25:javac --version:java javac"
  [maven]="3.10:mvn --version:mvn"
  [rust]="1.100:cargo --version:cargo rustc"
  [kubernetes-helm]="3:helm version --short:helm"
  [actionlint]="1:actionlint --version:actionlint"
)

# conda_install FOLDER ARGUMENT...
conda_install() {
  rm -rf "$1"
  micromamba create --yes --quiet --root-prefix "$tool_folder/downloads" --prefix "$1" \
    --override-channels --channel conda-forge "${@:2}" >&2 && return
  echo "dev: micromamba could not install ${*:2}. Install that yourself, and put it on the PATH." >&2
  return 1
}

write_launcher() { # write_launcher NAME WORD...
  printf '#!/bin/bash\nexec %s"$@"\n' "$(printf '%q ' "${@:2}")" | install -D /dev/stdin "$tool_folder/bin/$1"
}

# This GCC is made for conda's own libraries. They are left out, and it is turned to those of the system. Its programs
# have to find its libstdc++, which is newer than the system's.
install_gcc() { # install_gcc VERSION
  local machine platform=linux-64 folder=$tool_folder/gcc program
  machine=$(uname -m)
  [ "$machine" = x86_64 ] || platform=linux-$machine
  conda_install "$folder" --no-deps {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}"_$platform=$1" \
    {libgcc,libstdcxx}"=$1" {binutils,ld}"_impl_$platform"
  printf '*multilib:\n.:../lib:%s-linux-gnu ;\n\n*link:\n+ -rpath %s\n' "$machine" "$folder/lib" >"$folder/system.specs"
  for program in gcc:gcc cc:gcc g++:g++ c++:g++; do
    write_launcher "${program%:*}" "$folder/bin/$machine-conda-linux-gnu-${program#*:}" --sysroot=/ \
      -specs="$folder/system.specs"
  done
}

version_of() { # version_of TOOL
  local query
  IFS=: read -r _ query _ <<<"${tool_table[$1]}"
  $query 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p || true
}

has_tool() { # has_tool TOOL
  hash -r  # Another phase may have installed it meanwhile.
  printf '%s\n' "${tool_table[$1]%%:*}" "$(version_of "$1")" | sort --version-sort --check=quiet
}

install_tool() { # install_tool TOOL
  local oldest=${tool_table[$1]%%:*} program
  ! has_tool "$1" || return 0
  echo "dev: installing $1 from conda-forge into $tool_folder" >&2
  if [ "$1" = gcc ]; then
    install_gcc "$oldest"
  else
    conda_install "$tool_folder/$1" "$1>=$oldest"
    for program in ${tool_table[$1]##*:}; do
      write_launcher "$program" "$tool_folder/$1/bin/$program"
    done
  fi
  hash -r
}

need_tool() { # need_tool TOOL
  local found
  ! has_tool "$1" || return 0
  if ! command -v micromamba >/dev/null; then
    found=$(version_of "$1")
    echo "dev: this needs $1 ${tool_table[$1]%%:*} or later, and has found ${found:-none}." \
      "Install it, or install micromamba, with which ./dev takes it from conda-forge." >&2
    return 1
  fi
  need ca-certificates
  exclusively install_tool "$1"
}

need_tools() { # need_tools TOOL...
  local tool
  for tool in "$@"; do
    need_tool "$tool"
  done
}

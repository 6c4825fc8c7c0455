# shellcheck shell=bash
# Builds the plugin of pass.cc, and chooses the packages that use it. Sourced, never run.

# compile_pass FILE
compile_pass() {
  clang++-19 -std=c++23 -shared -fPIC -fno-rtti -DNDEBUG -Wall -Werror \
    -isystem /usr/include/llvm-19 -isystem /usr/include/llvm-c-19 \
    "$(dirname "${BASH_SOURCE[0]}")/pass.cc" -o "$1"
}

# instrument FILE...: sets INSTRUMENTED to the flags for Bazel that instrument the packages of
# these files of core. The other packages come from the build cache.
instrument() {
  local plugin file folder
  setup_packages llvm-19-dev
  # The name is part of the compiler's command line, so a changed plugin outdates the cache.
  plugin=pass-$(sha256sum <tools/blind_spots/pass.cc | cut -c1-16).so
  plugin=${XDG_CACHE_HOME:-$HOME/.cache}/graphdb/$plugin
  if [ ! -f "$plugin" ]; then
    mkdir -p "${plugin%/*}" && compile_pass "$plugin.$$" && mv "$plugin.$$" "$plugin" || return 1
  fi
  INSTRUMENTED=("--define=CONDITION_PASS=$plugin")
  for file in "$@"; do
    [[ $file == core/*/* ]] || continue
    folder=${file%/*}
    while [[ $folder == */* && ! -f $folder/BUILD.bazel ]]; do folder=${folder%/*}; done
    [[ " ${INSTRUMENTED[*]} " == *" --define=instrument_${folder//\//_}=on "* ]] ||
      INSTRUMENTED+=("--define=instrument_${folder//\//_}=on")
  done
}

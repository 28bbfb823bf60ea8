#!/bin/sh
# Builds the native libraries:                   build.sh JAVA_HOME OUTPUT [required|optional]
# Prints what this machine lacks to build them:  build.sh JAVA_HOME
#
# OUTPUT/linux-ARCH/libdisni.so holds the natives that DiSNI declares, libremora-verbs.so those of our own.
# If they cannot be built here, the script prints the reason. It then fails if they are required; by default they are
# optional. The variable REMORA_NATIVE takes precedence over that argument.
set -eu
java=$1
here=$(dirname "$0")
cc=${CC:-cc}

lack() {
  [ "$(uname -s)" = Linux ] || { echo "RDMA needs Linux" && return; }
  command -v "$cc" >/dev/null || { echo "there is no C compiler (Debian: gcc libibverbs-dev librdmacm-dev)" && return; }
  for header in /usr/include/infiniband/verbs.h /usr/include/rdma/rdma_cma.h; do
    [ -e "$header" ] || { echo "there is no $header (Debian: libibverbs-dev librdmacm-dev)" && return; }
  done
  [ -e "$java/include/jni.h" ] || echo "there is no $java/include/jni.h, which is part of a JDK"
}

[ $# -gt 1 ] || { lack && exit; }
output=$2/linux-$(uname -m)
need=${REMORA_NATIVE:-${3:-optional}}
case $need in
  required | optional) ;;
  *) echo "verbs-backend: REMORA_NATIVE must be required or optional, not $need" >&2 && exit 2 ;;
esac

skip() {
  if [ "$need" = required ]; then
    echo "verbs-backend: this build needs the native libraries, but $1. To build without RDMA, set REMORA_NATIVE=optional" >&2
    exit 1
  fi
  echo "verbs-backend: without native libraries: $1" >&2
  exit 0
}

why=$(lack)
[ -z "$why" ] || skip "$why"

# Nothing to do if no source is newer.
newest=$output/libremora-verbs.so
if [ -e "$newest" ] && [ -z "$(find "$here" -newer "$newest" -print -quit)" ]; then exit 0; fi

log=$(mktemp)
trap 'rm -f "$log"' EXIT
mkdir -p "$output"

# build NAME SOURCE LIBRARIES..
build() {
  name=$1 source=$2
  shift 2
  # SANITIZE=address,undefined builds with sanitizers; their symbols are resolved when the libraries are loaded.
  if [ -n "${SANITIZE:-}" ]; then defs=; else defs=-Wl,-z,defs; fi
  # The debug information names no folder of this build, so that another build gives the same bytes.
  "$cc" -std=c11 -D_GNU_SOURCE -O2 -g -fPIC -shared -fvisibility=hidden \
    -ffile-prefix-map="$PWD"=. -ffile-prefix-map="$here"=. -ffile-prefix-map="$java"=jdk \
    -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wstrict-prototypes -Wformat=2 -Werror \
    -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection -fno-strict-aliasing \
    ${SANITIZE:+-fsanitize=$SANITIZE -fno-omit-frame-pointer} \
    -Wl,-z,relro,-z,now,-z,noexecstack -Wl,--as-needed $defs \
    -I"$java/include" -I"$java/include/linux" -o "$output/.$name" "$here/$source" "$@" >"$log" 2>&1 || {
    cat "$log" >&2
    rm -f "$output"/.lib*.so
    skip "$source does not compile with $cc"
  }
  mv "$output/.$name" "$output/$name"
}

build libdisni.so disni.c -libverbs -lrdmacm
build libremora-verbs.so verbs.c -libverbs -lrdmacm -ldl

# shellcheck shell=bash
# For the scripts in this folder: sets here, root, java and work, and builds the played card in the last of them.
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
root=$(readlink -f "$here/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
java=${JAVA_HOME:-$(dirname "$(dirname "$(readlink -f "$(command -v javac)")")")}
native=$root/tests/src/test/native

cc -D_GNU_SOURCE -O2 -fPIC -shared -I"$java/include" -I"$java/include/linux" -Wl,--version-script="$native/provider.map" \
  -Wl,-soname,libibverbs.so.1 -o "$work/libibverbs.so.1" "$native/network.c" -lpthread
ln -s libibverbs.so.1 "$work/librdmacm.so.1"

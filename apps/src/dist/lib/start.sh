# shellcheck shell=bash
# The common part of bin/remora in the archive and ./remora in the checkout: finds Java, and starts the command.

fail() {
  echo "remora: $1" >&2
  exit 2
}

# Sets $java and $version.
find_java() {
  if [ -n "${JAVA_HOME:-}" ]; then
    java=$JAVA_HOME/bin/java
    [ -x "$java" ] || fail "JAVA_HOME has no bin/java: $JAVA_HOME"
  else
    java=$(command -v java) || fail "needs Java 25 or later: no java on PATH, and JAVA_HOME is not set"
    java=$(readlink -f "$java")
  fi
  # The release file tells the version without the start of a JVM.
  local release=${java%/bin/java}/release
  if [ -r "$release" ]; then
    version=$(sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$release")
  else
    version=$("$java" -version 2>&1 | sed -n 's/.* version "\([^"]*\)".*/\1/p')
  fi
  local major=${version%%[!0-9]*}
  [ "${major:-0}" -ge 25 ] || fail "needs Java 25 or later, but $java is ${version:-of unknown version}"
}

checksum() {
  local sum
  sum=$(cksum <"$1") && echo "${sum%%[!0-9]*}"
}

# Sets $classes to this JDK's class data archive for the jar, or to nothing: find_classes JAR
# Its classes are parsed and verified already, which makes the start quicker. Everything works without it too.
find_classes() {
  local file name=${1%.jar}-$version
  classes=
  for file in "$name-"*.jsa; do
    # The checksum is part of the name because the JVM crashes on a damaged archive. Its own check would keep the whole
    # file in its memory.
    if [ -r "$file" ] && [ "$file" = "$name-$(checksum "$file").jsa" ]; then classes=$file; fi
  done
}

# Whether the user's own options say which class data to use.
chooses_classes() {
  [[ "${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${REMORA_JAVA_OPTIONS:-}" =~ -Xshare|SharedArchive|ArchiveClasses|-XX:AOT ]]
}

# Writes the class data archive of a typical run beside the jar, unless a usable one is there, or the directory is not
# writable: write_classes JAR CLASS ARGUMENT..
write_classes() (
  local jar=$1 name=${1%.jar}-$version jvm=("$java" -XX:TieredStopAtLevel=1 -cp "$1")
  shift
  if chooses_classes || [ ! -w "${jar%/*}" ]; then return 0; fi
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS # Agents would run too.
  exec </dev/null >/dev/null 2>&1
  find_classes "$jar"
  # The JVM refuses an archive after the jars were moved or replaced.
  if [ -n "$classes" ] && "${jvm[@]}" -Xshare:on -XX:SharedArchiveFile="$classes" -version; then return 0; fi
  # Written elsewhere and moved: a concurrent start must not see half of it.
  new=$(mktemp -d "$name.XXXXXX") || return
  trap 'rm -rf "$new"' EXIT
  "${jvm[@]}" -Djava.io.tmpdir="$new" -XX:DumpLoadedClassList="$new/loaded" "$@" || return
  "${jvm[@]}" -Xshare:dump -XX:SharedClassListFile="$new/loaded" -XX:SharedArchiveFile="$new/archive" &&
    sync "$new/archive" && rm -f "$name-"*.jsa && mv -f "$new/archive" "$name-$(checksum "$new/archive").jsa"
)

# Adds the options in these files to $options, such that those of the user take precedence: add_options FILE..
add_options() {
  local word words=() collector='-XX:\+(Use[A-Za-z0-9]+GC)( |$)'
  for word in "$@"; do
    [ -r "$word" ] || fail "cannot read $word"
    options+=("@$word")
  done
  # The JVM refuses to start with two garbage collectors.
  if [[ "${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-} ${REMORA_JAVA_OPTIONS:-}" =~ $collector ]]; then
    while read -r word _ || [ -n "$word" ]; do
      if [[ $word =~ ^$collector ]]; then options+=("-XX:-${BASH_REMATCH[1]}"); fi
    done <"$1"
  fi
  # The JVM reads these two variables before the file, and the last value wins. So their settings are repeated, but
  # not agents, which would run twice, and not quoted words, which only the JVM can split.
  read -r -d '' -a words <<<"${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" || true
  for word in ${words[@]+"${words[@]}"}; do
    case $word in
      *[\"\']* | -Xrun*) ;;
      -X*) options+=("$word") ;;
      # Only if the file sets it too: a property may be a password, and every user can read a command line.
      -D*) if [[ $(<"$1") == *"${word%%=*}="* ]]; then options+=("$word"); fi ;;
    esac
  done
}

# Whether the arguments select RDMA, or name a file or directory of a group that does: uses_rdma ARGUMENT..
uses_rdma() {
  local word before='' file rdma='transport[:= ]+.?(rdma|verbs)'
  [[ $* =~ --$rdma ]] && return
  for word in "$@"; do
    case $before:$word in
      --group:* | --config:*) file=$word ;;
      *:--group=* | *:--config=*) file=${word#*=} ;;
      *) file=$word/group.yaml ;;
    esac
    [[ -f $file && -r $file && $(sed -n '/^[^#]*transport:/p' <"$file") =~ $rdma ]] && return
    before=$word
  done
  return 1
}

# Whether all parts of the locale are installed, and its character set is more than ASCII.
has_locale() {
  case $(locale charmap 2>&1) in
    "" | *[[:space:]]* | ANSI_X3.4-1968 | *ASCII) return 1 ;;
  esac
}

# Java decodes arguments and file names as ASCII if any part of the locale is missing. Then this keeps the user's
# character set if that is installed, and otherwise takes UTF-8.
choose_locale() {
  has_locale && return
  export LC_ALL=${LC_ALL:-${LC_CTYPE:-${LANG:-C}}}
  has_locale || LC_ALL=C.UTF-8
}

# Replaces this shell with the command, with the JVM options in $options: start CONF_DIRECTORY JAR ARGUMENT..
start() {
  local conf=$1 jar=$2 name=$0 terminal=false own=()
  shift 2
  find_classes "$jar"
  if [ -n "$classes" ] && ! chooses_classes; then
    # The JVM would warn on the standard output of an archive that it cannot use. Without relocation, the file's pages
    # are shared, and only those in use take memory.
    options+=(-XX:SharedArchiveFile="$classes" '-Xlog:cds*=off' -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
  fi
  case ${1:-} in
    client) add_options "$conf/client.options" ;;
    replica | memory | coordination | up | node)
      local files=("$conf/server.options")
      if uses_rdma "$@"; then files+=("$conf/rdma.options"); fi
      add_options "${files[@]}"
      ;;
    ordering) add_options "$conf/server.options" "$conf/ordering.options" ;;
    qualify) add_options "$conf/server.options" "$conf/rdma.options" ;;
  esac
  read -r -d '' -a own <<<"${REMORA_JAVA_OPTIONS:-}" || true
  choose_locale 2>/dev/null
  if [ -t 2 ]; then terminal=true; fi
  # The command prints commands to paste, with this name.
  if [ "$(command -v remora || true)" -ef "$0" ]; then name=remora; fi
  exec "$java" ${options[@]+"${options[@]}"} ${own[@]+"${own[@]}"} \
    -Dremora.name="$name" -Dremora.terminal=$terminal -jar "$jar" "$@"
}

# shellcheck shell=bash disable=SC2154
# The parts of .ci/run and .ci/full. Each of the two sets these variables, and calls main at the top of the repository:
#
#   parts       the names of its parts, in their order
#   omitted     a file that lists tests to omit outside the default tier, or nothing
#   kazoo       pytest's expression for kazoo's tests
#   channels    the arguments of tests/fabric/run

install_tools() {
  # The wrapper takes curl to fetch Maven and unzip to unpack it.
  local packages=()
  need() { command -v "$1" >/dev/null || packages+=("$2"); }
  need git git
  need curl curl
  need unzip unzip
  need javac openjdk-17-jdk-headless
  # The native half of the verbs backend.
  need cc gcc
  [ -e /usr/include/stdio.h ] || packages+=(libc6-dev)
  [ -e /usr/include/infiniband/verbs.h ] || packages+=(libibverbs-dev)
  [ -e /usr/include/rdma/rdma_cma.h ] || packages+=(librdmacm-dev)
  # The Python client of ZooKeeper, with its own tests.
  /usr/bin/python3 -c 'import kazoo, pytest_timeout, gevent, eventlet, puresasl, objgraph, mock' 2>/dev/null ||
    packages+=(python3-{kazoo,pytest,pytest-timeout,gevent,eventlet,pure-sasl,objgraph,mock})
  [ -e /etc/ssl/certs/ca-certificates.crt ] || packages+=(ca-certificates)
  if [ ${#packages[@]} -gt 0 ]; then
    export DEBIAN_FRONTEND=noninteractive
    # The package lists may be older than the packages.
    apt-get -qq update
    apt-get -qq install -y --no-install-recommends "${packages[@]}" </dev/null >/dev/null
  fi
}

# What is built here has them, or it is a failure.
if [ "$(uname -sm)" = "Linux x86_64" ]; then export REMORA_NATIVE=required; fi
export MAVEN_ARGS="--batch-mode --no-transfer-progress"
passed=0 failed=0 skipped=0 failures=() built= scraped=

step() { printf '== %s (at %d:%02d)\n' "$1" $((SECONDS / 60)) $((SECONDS % 60)); }

# Runs Maven with the given arguments and adds up the reports that it leaves.
tests() {
  step "$1"
  shift
  rm -rf -- {,bench/,services/,tests/}*/target/surefire-reports
  local status=0
  ./mvnw -q "$@" </dev/null || status=$?
  add_up "$status" {,bench/,services/,tests/}*/target/surefire-reports/TEST-*.xml
  built=yes
}

# Adds up reports: add_up STATUS REPORT..
add_up() {
  local status=$1 report tag ran errors ignored
  shift
  for report in "$@"; do
    [ -e "$report" ] || continue
    tag=$(grep -m 1 '<testsuite ' "$report" || true)
    count() { [[ $tag =~ \ $1=\"([0-9]+)\" ]] && echo "${BASH_REMATCH[1]}" || echo 0; }
    ran=$(count tests) errors=$(($(count failures) + $(count errors))) ignored=$(count skipped)
    passed=$((passed + ran - errors - ignored)) failed=$((failed + errors)) skipped=$((skipped + ignored))
    if [ "$errors" -gt 0 ]; then failures+=("$(failures_in "$report")"); fi
  done
  # A build that failed is a failure even if no test did.
  if [ "$status" -ne 0 ]; then close "$status"; fi
}

# The failed tests of a report, each with the first 300 characters of its message.
failures_in() {
  awk '
    /<testcase /            { test = $0; gsub(/.* name="|" .*/, "", test); class = $0; gsub(/.* classname="|".*/, "", class) }
    /<(failure|error)[ >]/  { print "failed: " class " " test ": " substr($0, 1, 300) }' "$1"
}

close() {
  step end
  # Last, where the end of a long log is all that is seen.
  if [ ${#failures[@]} -gt 0 ]; then printf '%s\n' "${failures[@]}"; fi
  echo "$passed passed, $failed failed, $skipped skipped"
  if [ "$1" -ne 0 ]; then exit "$1"; fi
  if [ "$failed" -gt 0 ]; then exit 1; fi
}

part_default() {
  tests "default tier" verify
  ./remora --version
}

part_lint() {
  step "linters"
  # Without that property, -q would hide the compiler's warnings, which fail this build.
  ./mvnw -q -Dorg.slf4j.simpleLogger.log.org.apache.maven.plugin.compiler=warn -Plint,peers,outside verify </dev/null || close $?
}

part_search() {
  tests "search tier" -Psearch verify ${omitted:+"-Dremora.omitted=$omitted"}
}

# One module after another: some of these tests have time limits.
part_integration() {
  rm -rf apps/target/metrics
  tests "integration tier" -T1 -Pintegration verify ${omitted:+"-Dremora.omitted=$omitted"}
  if [ -d apps/target/metrics ]; then scraped=yes; fi
}

# Unpacks promtool from Debian's package. Installing the package would start a Prometheus server.
fetch_promtool() {
  local package=prometheus
  rm -rf target/promtool && mkdir target/promtool
  # Only root can update the package lists; the present ones may do.
  if [ "$(id -u)" -eq 0 ]; then apt-get -qq update; fi
  # From Debian 13 on, it has a package of its own.
  if [ -n "$(apt-cache show promtool 2>/dev/null)" ]; then package=promtool; fi
  (cd target/promtool && apt-get -qq download "$package" && dpkg-deb -x ./*.deb .)
}

# MonitoringTest leaves the page of each kind of member in apps/target/metrics.
part_promtool() {
  if [ -z "$scraped" ]; then
    rm -rf apps/target/metrics
    tests "pages of metrics" -Pintegration verify -pl apps -am -Dtest=MonitoringTest
  fi
  step "promtool: alert rules and pages of metrics"
  local PATH=$PATH:$PWD/target/promtool/usr/bin page
  command -v promtool >/dev/null || fetch_promtool </dev/null || close $?
  refused() { failed=$((failed + 1)) failures+=("failed: promtool on $1"); }
  if promtool test rules apps/src/dist/monitoring/alerts.test.yaml; then passed=$((passed + 1)); else refused "the alert rules"; fi
  for page in apps/target/metrics/*.txt; do
    if promtool check metrics <"$page"; then passed=$((passed + 1)); else refused "$page"; fi
  done
  if [ "$failed" -gt 0 ]; then close 1; fi
}

part_outside() {
  tests "outside tier: ZooKeeper, Curator, Kafka, readers of graphs" -T1 -Poutside verify ${omitted:+"-Dremora.omitted=$omitted"}
}

part_kazoo() {
  step "outside tier: kazoo's $kazoo"
  local status=0
  rm -f target/kazoo.xml
  tests/zookeeper/kazoo -k "$kazoo" --junitxml=target/kazoo.xml </dev/null || status=$?
  add_up "$status" target/kazoo.xml
}

part_fabric() {
  step "outside tier: the ordering service, as Fabric's clients and peers see it"
  local status=0 good bad line
  tests/fabric/run "${channels[@]}" </dev/null | tee target/fabric.log || status=$?
  while read -r good _ bad _; do
    passed=$((passed + good)) failed=$((failed + bad))
  done < <(grep -E '^[0-9]+ passed, [0-9]+ failed$' target/fabric.log)
  while IFS= read -r line; do failures+=("${line:0:300}"); done < <(grep '^FAILED ' target/fabric.log)
  add_up "$status"
}

part_soft_roce() {
  step "outside tier: verbs, in a machine with Soft-RoCE"
  if [ "$(uname -sm)" != "Linux x86_64" ]; then
    echo "skipped: the machine needs Linux on x86-64"
    return
  fi
  [ -n "$built" ] || ./mvnw -q -DskipTests verify </dev/null || close $?
  local status=0
  tests/soft-roce/run --short --timeout 3600 ${omitted:+--omit "$omitted"} || status=$?
  add_up "$status" tests/target/soft-roce/TEST-*.xml
}

part_examples() {
  step "examples, built as by their users"
  # Remora is installed into a local repository of this checkout. Maven takes all else from the usual one.
  local repository=(-Dmaven.repo.local="$PWD/target/repository" -Dmaven.repo.local.tail="$HOME/.m2/repository")
  rm -rf -- examples/*/target
  ./mvnw -q "${repository[@]}" -Pquick,release install </dev/null || close $?
  local status=0 example boot
  for example in examples/*/; do
    ./mvnw -q "${repository[@]}" -f "$example" verify </dev/null || status=$?
  done
  add_up "$status" examples/*/target/surefire-reports/TEST-*.xml
  # The example itself names Spring Boot 4.0. Each version brings its own Jackson, Netty and Micrometer.
  for boot in 3.2.12 3.5.16; do
    step "the example with Spring Boot $boot"
    rm -rf examples/spring-boot/target
    ./mvnw -q "${repository[@]}" -f examples/spring-boot -Dspring-boot.version=$boot verify </dev/null || status=$?
    add_up "$status" examples/spring-boot/target/surefire-reports/TEST-*.xml
  done
}

# On the newer JDKs that are installed: the default tier, and the integration tests that depend most on the JDK.
part_jdks() {
  local java version
  for java in /usr/lib/jvm/*/bin/java; do
    # Debian links each JDK under a second name.
    [ ! -L "${java%/bin/java}" ] || continue
    version=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$(dirname "$java")/../release" 2>/dev/null || true)
    case $version in
      21 | 25)
        tests "default tier on Java $version" verify -Djvm="$java"
        tests "disks and transports on Java $version" -T1 -Pintegration verify -Djvm="$java" -pl socket-backend,verbs-backend -am
        JAVA_HOME=${java%/bin/java} ./remora --version
        ;;
    esac
  done
}

# Runs the named parts, or all. Each runs once, with the fixed seed; nothing runs again because it failed. They run one
# after another, because tests with real processes have time limits.
main() {
  local part names
  names=$(IFS='|' && echo "${parts[*]}")
  for part in "$@"; do
    if ! [[ $part =~ ^($names)$ ]]; then
      echo "usage: $0 [$names].." >&2
      exit 2
    fi
  done
  [ $# -gt 0 ] || set -- "${parts[@]}"
  install_tools
  mkdir -p target
  for part in "$@"; do "part_${part//-/_}"; done
  if [ "$passed" -eq 0 ] && [ "$*" != lint ]; then
    failures+=("no test has passed")
    close 1
  fi
  close 0
}

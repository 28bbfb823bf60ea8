# shellcheck shell=bash disable=SC2154
# The parts of .ci/run and .ci/full. main.sh runs each in a process of its own, at the top of the repository, with its
# folder in $out. Each of the two scripts sets these variables:
#
#   gate              yes to omit the @Slow tests, or nothing
#   search_jvm        the JVM options of the search tier, or nothing for those of pom.xml
#   kazoo             pytest's expression for kazoo's tests
#   channels          the arguments of tests/fabric/run
#   emulated_rounds   the number of faults in a campaign over Soft-RoCE

# Installs the tools that the machine lacks.
prepare() {
  # The wrapper takes curl to fetch Maven and unzip to unpack it.
  local packages=()
  need() { command -v "$1" >/dev/null || packages+=("$2"); }
  need git git
  need curl curl
  need unzip unzip
  # Debian has this package from release 13 on.
  need "${JAVA_HOME:+$JAVA_HOME/bin/}javac" openjdk-25-jdk-headless
  # The native half of the verbs backend.
  need cc gcc
  [ -e /usr/include/stdio.h ] || packages+=(libc6-dev)
  [ -e /usr/include/infiniband/verbs.h ] || packages+=(libibverbs-dev)
  [ -e /usr/include/rdma/rdma_cma.h ] || packages+=(librdmacm-dev)
  # The Python client of ZooKeeper, with its own tests.
  /usr/bin/python3 -c 'import kazoo, pytest_timeout, gevent, eventlet, puresasl, objgraph, mock' 2>/dev/null ||
    packages+=(python3-{kazoo,pytest,pytest-timeout,gevent,eventlet,pure-sasl,objgraph,mock})
  # The prover of the models, and the linter for their sources.
  /usr/bin/python3 -c 'import z3, pyflakes' 2>/dev/null || packages+=(python3-{z3,pyflakes})
  # The tests of databases start a server of their own.
  compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || packages+=(postgresql)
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

# Runs Maven with the given arguments and adds up the reports that it leaves.
tests() {
  rm -rf -- {,bench/,services/,tests/}*/target/surefire-reports
  local status=0
  ./mvnw -q "$@" || status=$?
  add_up "$status" {,bench/,services/,tests/}*/target/surefire-reports/TEST-*.xml
}

# README's commands.
part_default() {
  tests verify
  ./remora --version
}

part_lint() {
  /usr/bin/python3 -m pyflakes .ci/site/{build,*.py} tests/browser/{run,site,*.py} tests/zookeeper/*.py
  # Without that property, -q would hide the compiler's warnings, which fail this build.
  ./mvnw -q -Dorg.slf4j.simpleLogger.log.org.apache.maven.plugin.compiler=warn -Plint,peers,outside verify
}

# Each model counts as one test, and so does each of its rules.
part_proofs() {
  local status=0 line
  /usr/bin/python3 -m pyflakes proofs/prove proofs/*.py
  proofs/prove | tee "$out/proofs" || status=$?
  count "$(grep -vc '^FAILED ' "$out/proofs")" "$(grep -c '^FAILED ' "$out/proofs")" 0
  while IFS= read -r line; do failure "${line#FAILED }"; done < <(grep '^FAILED ' "$out/proofs")
  return "$status"
}

part_search() {
  tests -Psearch verify ${gate:+-Pgate} ${omitted:+"-Dremora.omitted=$omitted"} ${search_jvm:+"-Dtest.jvm=$search_jvm"}
}

# One module after another: some of these tests have time limits.
part_integration() {
  rm -rf apps/target/metrics
  tests -T1 -Pintegration verify ${gate:+-Pgate} ${omitted:+"-Dremora.omitted=$omitted"}
  # MonitoringTest leaves the page of each kind of member there, for promtool.
  if [ -d apps/target/metrics ]; then cp -r apps/target/metrics "$state"; fi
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

# The alert rules and the pages of metrics.
part_promtool() {
  local PATH=$PATH:$PWD/target/promtool/usr/bin page
  if [ ! -d "$state/metrics" ]; then
    rm -rf apps/target/metrics
    tests -Pintegration verify -pl apps -am -Dtest=MonitoringTest
    cp -r apps/target/metrics "$state"
  fi
  command -v promtool >/dev/null || fetch_promtool
  refused() { count 0 1 0 && failure "promtool on $1"; }
  if promtool test rules apps/src/dist/monitoring/alerts.test.yaml; then count 1 0 0; else refused "the alert rules"; fi
  for page in "$state"/metrics/*.txt; do
    if promtool check metrics <"$page"; then count 1 0 0; else refused "$page"; fi
  done
}

# ZooKeeper, Curator, Kafka, and readers of graphs.
part_outside() {
  tests -T1 -Poutside verify ${gate:+-Pgate} ${omitted:+"-Dremora.omitted=$omitted"}
}

part_kazoo() {
  local status=0
  rm -f target/kazoo.xml
  tests/zookeeper/kazoo -k "$kazoo" --junitxml=target/kazoo.xml || status=$?
  add_up "$status" target/kazoo.xml
}

# The ordering service, as Fabric's clients and peers see it.
part_fabric() {
  local status=0 good bad line
  tests/fabric/run "${channels[@]}" | tee target/fabric.log || status=$?
  while read -r good _ bad _; do count "$good" "$bad" 0; done < <(grep -E '^[0-9]+ passed, [0-9]+ failed$' target/fabric.log)
  while IFS= read -r line; do failure "${line#FAILED }"; done < <(grep '^FAILED ' target/fabric.log)
  return "$status"
}

# Installs those of these Debian packages that the machine lacks.
packages() {
  dpkg -s "$@" >/dev/null 2>&1 && return
  apt-get -qq update
  apt-get -qq install -y --no-install-recommends "$@" </dev/null >/dev/null
}

# The page of a run, in Chromium.
part_browser() {
  packages chromium chromium-driver python3-selenium
  tasks tests/browser/run
}

# The manual with the Javadoc: its links, and its searches in Chromium.
part_site() {
  packages python3-sphinx python3-myst-parser python3-sphinx-rtd-theme chromium chromium-driver python3-selenium
  ./mvnw -q -DskipTests verify
  .ci/site/build
  tasks tests/browser/site
}

# Two builds of the release must give the same bytes.
part_release() {
  REMORA_SIGNING_KEY='' .ci/release "$out/first"
  REMORA_SIGNING_KEY='' .ci/release "$out/second"
  diff "$out"/{first,second}/SHA256SUMS
  count 1 0 0
}

# The whole product, on seeds that no earlier run had.
part_campaign() {
  tests -Pcampaign verify -pl tests -am -Dtest='ProductCampaignTest#manySeeds' \
    -Dremora.campaign.runs="${REMORA_CAMPAIGN_RUNS:-500}"
}

# The Helm chart, under a real API server.
part_kubernetes_crash() { chart store coordination ordering own; }
part_kubernetes_byzantine() { chart byzantine-{store,coordination,ordering,own}; }
chart() {
  if ! command -v jq >/dev/null || ! command -v ip >/dev/null; then
    apt-get -qq update
    apt-get -qq install -y --no-install-recommends jq iproute2 </dev/null >/dev/null
  fi
  tasks tests/kubernetes/run "$@"
}

# Runs a command that prints "passed" or "FAILED" for each of its tasks.
tasks() {
  local status=0 line
  "$@" | tee "$out/tasks" || status=$?
  count "$(grep -c '^passed ' "$out/tasks")" "$(grep -c '^FAILED ' "$out/tasks")" 0
  while IFS= read -r line; do failure "${line#FAILED }"; done < <(grep '^FAILED ' "$out/tasks")
  return "$status"
}

# RDMA verbs, in a virtual machine. The limit of the part comes before the machine's.
part_soft_roce() {
  [ "$(uname -sm)" = "Linux x86_64" ] || skip "the machine needs Linux on x86-64"
  grep -qs ' passed$' "$state/default/row" || ./mvnw -q -DskipTests verify
  local status=0
  rm -f tests/target/soft-roce/TEST-*.xml
  tests/soft-roce/run --short --timeout 3600 --java "-Dremora.campaign.rounds=$emulated_rounds" \
    ${gate:+--gate} ${omitted:+--omit "$omitted"} || status=$?
  add_up "$status" tests/target/soft-roce/TEST-*.xml
}

# The examples, built as by their users.
part_examples() {
  # Remora is installed into a local repository of this checkout. Maven takes all else from the usual one.
  local repository=(-Dmaven.repo.local="$PWD/target/repository" -Dmaven.repo.local.tail="$HOME/.m2/repository")
  rm -rf -- examples/*/target
  ./mvnw -q "${repository[@]}" -Pquick,release install
  local status=0 example boot
  for example in examples/*/; do
    ./mvnw -q "${repository[@]}" -f "$example" verify || status=$?
  done
  add_up "$status" examples/*/target/surefire-reports/TEST-*.xml
  # The example itself names Spring Boot 4.2. Each version brings its own Jackson, Netty and Micrometer.
  for boot in 3.5.16 4.0.10; do
    echo "The example with Spring Boot $boot"
    rm -rf examples/spring-boot/target
    ./mvnw -q "${repository[@]}" -f examples/spring-boot -Dspring-boot.version=$boot verify || status=$?
    add_up "$status" examples/spring-boot/target/surefire-reports/TEST-*.xml
  done
}

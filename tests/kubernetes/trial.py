"""The trial that "run" starts in its namespaces: trial.py ARCHIVE WORK_FOLDER [GROUP].."""
import glob
import http.client
import json
import os
import re
import secrets
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import time
import traceback

import node

ARCHIVE, WORK, *CHOSEN = sys.argv[1:]
HOME = WORK + "/images/remora/remora"
PATIENCE = 600
QUICK = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx160m"


def run(*command, given=None, expects=0):
    """Returns the output of a command; for an expected failure, its errors."""
    with open(WORK + "/logs/commands.log", "a") as log:
        print(node.now(), *command, file=log, flush=True)
        ran = subprocess.run(command, input=given, capture_output=True, text=True, cwd=WORK, timeout=2 * PATIENCE)
        print(ran.stdout[-2000:] + ran.stderr, file=log)
    assert ran.returncode == expects, f"{' '.join(command)}: exit code {ran.returncode}: {(ran.stdout + ran.stderr)[-1500:]}"
    return ran.stderr if expects else ran.stdout


def until(what, condition, pause=0.3):
    """Returns the first true result. A connection that fails counts as a false one."""
    end, last = time.monotonic() + PATIENCE, None
    while time.monotonic() < end:
        assert not node.errors, node.errors[0]
        try:
            if last := condition():
                return last
        except (OSError, http.client.HTTPException) as failure:
            last = failure
        time.sleep(pause)
    raise AssertionError(f"waited in vain for {what}: {last!r}")


def read(path):
    with open(path) as file:
        return file.read()


def build_images():
    """Takes the steps of Containerfile that concern /opt/remora. The second image adds a user's program."""
    os.makedirs(HOME)
    run("tar", "-xzf", ARCHIVE, "-C", HOME, "--strip-components", "1")
    own = WORK + "/images/own"
    step = re.search(r"^RUN (.*MaxRAM.*)", read(HOME + "/Containerfile"), re.M)[1]
    run("sh", "-c", step.replace("/opt/remora", "images/remora/remora"))
    shutil.copytree(HOME, own + "/remora", copy_function=os.link)
    source = os.path.abspath(os.path.dirname(__file__)) + "/OwnService.java"
    run("javac", "-proc:none", "-cp", HOME + "/lib/*", "-d", own + "/program", source)
    return {"remora:trial": os.path.dirname(HOME), "own:trial": own}


def start_cluster():
    os.makedirs("/run/netns", exist_ok=True)
    run("mount", "-t", "tmpfs", "none", "/run/netns")
    for words in "link set lo up", "link add switch address 02:00:00:00:00:01 type bridge", f"address add {node.GATEWAY}/16 dev switch", "link set switch up":
        node.ip(words)
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=trial", "-addext",
        "subjectAltName=IP:127.0.0.1", "-keyout", "tls.key", "-out", "tls.crt")
    token = secrets.token_hex(16)
    node.write(WORK + "/tokens", f"{token},trial,trial,system:masters\n")
    config = WORK + "/kubeconfig"
    node.write(config, json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "trial",
        "clusters": [{"name": "trial", "cluster": {"server": f"https://127.0.0.1:{node.API_PORT}", "certificate-authority": WORK + "/tls.crt"}}],
        "users": [{"name": "trial", "user": {"token": token}}],
        "contexts": [{"name": "trial", "context": {"cluster": "trial", "user": "trial"}}]}))
    os.chmod(config, 0o600)
    path = os.environ["PATH"]
    os.environ.clear()  # No setting of the user may name another cluster, or a proxy.
    os.environ.update(PATH=path, HOME=WORK, KUBECONFIG=config, JAVA_HOME=node.JAVA_HOME, REMORA_JAVA_OPTIONS=QUICK)

    def start(program, *options):
        with open(f"{WORK}/logs/{program}.log", "w") as log:
            subprocess.Popen([program, *options], cwd=WORK, stdout=log, stderr=log)

    etcd = "http://127.0.0.1:2379"
    start("etcd", "--data-dir=etcd", "--listen-client-urls=" + etcd, "--advertise-client-urls=" + etcd)
    start("kube-apiserver", "--etcd-servers=" + etcd, "--bind-address=127.0.0.1", f"--secure-port={node.API_PORT}",
          "--advertise-address=" + node.GATEWAY, "--service-cluster-ip-range=10.79.0.0/24", "--token-auth-file=tokens",
          "--authorization-mode=RBAC", "--tls-cert-file=tls.crt", "--tls-private-key-file=tls.key",
          "--service-account-issuer=trial", "--service-account-key-file=tls.key", "--service-account-signing-key-file=tls.key",
          # The nodes send no heartbeats, and serve commands only over WebSockets.
          "--disable-admission-plugins=TaintNodesByCondition", "--feature-gates=TranslateStreamCloseWebsocketRequests=false")
    until("the API server", lambda: subprocess.run(["kubectl", "get", "--raw=/readyz"], capture_output=True).returncode == 0, 1)
    shared = "--kubeconfig=" + config, "--leader-elect=false", "--secure-port=0"
    start("kube-scheduler", *shared)
    start("kube-controller-manager", *shared, "--pvclaimbinder-sync-period=1s", "--controllers=*,-node-lifecycle-controller")
    return node.Api(WORK + "/tls.crt", token)


def fetch(address, port, path, tls=None):
    kind = http.client.HTTPSConnection if tls else http.client.HTTPConnection
    connection = kind(address, port, timeout=20, **({"context": tls} if tls else {}))
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


class Group:
    """A key-value store in a namespace of its own, and the tasks of the manual."""

    port = 7300
    values = {}

    def __init__(self, namespace, options):
        self.namespace, self.options = namespace, options.split()
        self.directory = f"{WORK}/groups/{namespace}/shop"
        self.writes = 0

    def manage(self, *words, expects=0):
        return run(HOME + "/kubernetes/manage", self.directory, *words, expects=expects)

    def kubectl(self, *words, **more):
        return run("kubectl", "--namespace", self.namespace, *words, **more)

    def listed(self, *kinds):
        """The entries of pods.json, or those of some kinds."""
        pods = json.loads(read(self.directory + "/pods.json"))["pods"]
        return {short: pod for short, pod in pods.items() if not kinds or pod["kind"] in kinds}

    def pod(self, short):
        return NODES.pod(self.namespace, f"shop-{short}-0")

    def runs(self):
        return {short: (self.pod(short).uid, self.pod(short).restarts) for short in self.listed()}

    def set_values(self, **more):
        env = [{"name": "REMORA_JAVA_OPTIONS", "value": QUICK}]
        node.write(self.directory + "/values.yaml", json.dumps({"image": "remora:trial", "env": env, **self.values, **more}))

    def endpoints(self):
        """The addresses to which the Service for clients leads."""
        path = f"/apis/discovery.k8s.io/v1/namespaces/{self.namespace}/endpointslices?labelSelector=kubernetes.io/service-name=shop"
        return {end["addresses"][0] for part in API("GET", path)["items"] for end in part["endpoints"] or []
                if end["conditions"]["ready"] and [port["port"] for port in part["ports"]] == [self.port]}

    def servers(self):
        return {self.pod(short).address for short in self.listed("learner") or self.listed("replica")}

    def put(self, key):
        self.manage("client", "--patience", "120", "put", key, "kept")

    def has(self, key):
        return self.manage("client", "--patience", "120", "get", key) == "kept\n"

    def check(self):
        """The group is whole, has the previous write, and takes another."""
        self.manage("client", "status", "--wait-ready", "--patience", str(PATIENCE))
        until("the Service for clients", lambda: self.endpoints() == self.servers())
        assert self.writes == 0 or self.has(f"key{self.writes}"), "the previous write is lost"
        self.writes += 1
        self.put(f"key{self.writes}")

    def admit(self):
        """The steps after "found"."""

    def install(self):
        run("kubectl", "create", "namespace", self.namespace)
        run("kubectl", "label", "namespace", self.namespace, *(f"pod-security.kubernetes.io/{mode}=restricted" for mode in ("enforce", "warn")))
        self.manage("init", self.namespace, *self.options)
        self.set_values()
        chart = HOME + "/kubernetes/remora", "--values", self.directory + "/values.yaml", "--values", self.directory + "/pods.json"
        rendered = run("helm", "template", "shop", *chart, "--namespace", self.namespace)
        self.kubectl("apply", "--server-side", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "--filename=-", given=rendered)
        assert "addresses need the release shop" in run("helm", "template", "other", *chart, expects=1)
        self.manage("apply")
        self.manage("found")
        self.admit()
        self.check()
        machines = self.listed("replica", "memory")
        assert len({self.pod(short).spec["nodeName"] for short in machines}) == len(machines), "machines share a node"
        assert all(self.pod(short).spec["terminationGracePeriodSeconds"] == 900 for short in machines)

    def own_keys(self):
        """Reads the private keys that each container sees."""
        holders = {}
        for short in [*self.listed(), "client"]:
            search = "grep -RIl 'PRIVATE KEY' /etc/remora/* /tmp /var/lib/remora 2>/dev/null | xargs -r sha256sum"
            for line in self.kubectl("exec", f"shop-{short}-0", "--", "sh", "-c", search).splitlines():
                digest, path = line.split()
                holders.setdefault(digest, {})[short] = os.path.basename(path)
        for names in holders.values():
            # The members and learners of a Byzantine group call the admin ports with one monitor's certificate.
            assert len(names) == 1 or set(names.values()) == {"members.key"}, f"pods share a key: {names}"
        assert {short for names in holders.values() for short in names} == set(self.listed())
        for name in "authority/ca.key", "certificates/client.key", "keys/client-1.pem":
            if os.path.exists(f"{self.directory}/{name}"):
                assert run("sha256sum", f"{self.directory}/{name}").split()[0] not in holders, "a pod has " + name

    def new_address(self):
        """Kills a replica, and a separate memory. Reports how long the other pods take to connect again."""
        times = []
        for kind, port, kinds in ("replica", 7200, ["replica", "learner"]), ("memory", 7100, ["replica"]):
            for short in list(self.listed(kind))[:1]:
                callers = {self.pod(each).address: pod["kind"] for each, pod in self.listed(*kinds).items() if each != short}
                old = self.pod(short)
                self.kubectl("delete", "pod", old.name, "--wait=false")
                old.signal(signal.SIGKILL)
                until("the new pod", lambda: self.pod(short) is not old and "" in connected(self.pod(short), port), 0.05)
                assert self.pod(short).address != old.address
                start, found = time.monotonic(), {}

                def all_have_called():
                    for address in connected(self.pod(short), port) & set(callers):
                        found.setdefault(address, time.monotonic() - start)
                    return len(found) == len(callers)

                until("the other pods", all_have_called, 0.05)
                for caller in sorted(set(callers.values()), reverse=True):
                    times.append(f"{caller}s find a {kind} in {max(found[at] for at in found if callers[at] == caller):.1f} s")
                self.check()
        return ", ".join(times)

    def rolling_restart(self):
        before = self.runs()
        self.set_values(podAnnotations={"changed": "yes"})
        self.manage("apply")
        until("the controller", lambda: all(
            each["status"]["observedGeneration"] == each["metadata"]["generation"]
            for each in API("GET", f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets")["items"]))
        assert not any("deletionTimestamp" in API("GET", self.pod(short).path)["metadata"] for short in before)
        assert self.runs() == before, "apply has restarted a pod"
        said = self.manage("restart")
        first_replica = min(said.index(f"shop-{short}-0") for short in self.listed("replica"))
        assert all(said.index(f"shop-{short}-0") < first_replica for short in self.listed("learner")), said
        for short in before:
            assert API("GET", self.pod(short).path)["metadata"]["annotations"]["changed"] == "yes"
        self.check()

    def drain(self):
        """The disruption budget lets one machine go, and no second one."""
        budget = f"/apis/policy/v1/namespaces/{self.namespace}/poddisruptionbudgets/shop"
        until("the budget", lambda: API("GET", budget)["status"]["disruptionsAllowed"] == 1)
        first, second = (self.pod(short) for short in list(self.listed("replica", "memory"))[:2])
        evicted = [API("POST", pod.path + "/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}}, accepts=[429])
                   for pod in (first, second)]
        assert evicted[0] and not evicted[1], evicted
        until("the new pod", lambda: NODES.pod(self.namespace, first.name) is not first)
        self.check()

    def lose(self, *shorts):
        old = {short: self.pod(short) for short in shorts}
        self.kubectl("delete", "persistentvolumeclaim", *(f"data-shop-{short}-0" for short in shorts), "--wait=false")
        self.kubectl("delete", "pod", *(f"shop-{short}-0" for short in shorts), "--wait=false")
        until("the new pods", lambda: all(self.pod(short) is not old[short] and self.pod(short).pid for short in shorts))

    def lost_volume(self):
        for kind in "replica", "memory":
            for short in list(self.listed(kind))[:1]:
                volume = f"/api/v1/namespaces/{self.namespace}/persistentvolumeclaims/data-shop-{short}-0"
                before = API("GET", volume)["spec"]["volumeName"]
                self.lose(short)
                assert API("GET", volume)["spec"]["volumeName"] != before
                self.check()

    def change(self, *words, leaves=None):
        """Changes a machine. No other pod restarts."""
        before = self.runs()
        self.manage("machine", *words, *([] if words[0] == "remove" else ["--wait", str(PATIENCE)]))
        if leaves:
            until("the end of the old pod", lambda: API("GET", self.pod(leaves).path, accepts=[404]) is None)
            assert not self.kubectl("get", "secret", "shop-" + leaves, "--ignore-not-found")
            del before[leaves]
        self.check()
        assert before.items() <= self.runs().items(), "another pod has restarted"

    def scale_up(self):
        shutil.copytree(self.directory, self.directory + "-copy")
        self.change("add", "new")
        assert self.listed()["new"]["kind"] == "replica"
        assert "outdated" in run(HOME + "/kubernetes/manage", self.directory + "-copy", "apply", expects=2)

    def replace_machine(self):
        short, pod = list((self.listed("memory") or self.listed("replica")).items())[1 if not self.listed("memory") else 0]
        self.change("replace", pod["machine"], "other", leaves=short)
        assert "earlier machine" in self.manage("machine", "add", short, expects=2)

    def scale_down(self):
        self.change("remove", self.listed()["new"]["machine"], leaves="new")

    def renew_certificates(self):
        before = self.runs()
        run(HOME + "/bin/remora", "certificates", self.directory)
        self.manage("secrets")
        tls = ssl.create_default_context(cafile=self.directory + "/certificates/ca.crt")
        tls.check_hostname = False
        for short, pod in self.listed("replica").items():
            renewed = read(f"{self.directory}/certificates/process-{pod['machine']}.crt")

            def shown():
                with tls.wrap_socket(socket.create_connection((self.pod(short).address, 7400), 20)) as connection:
                    return connection.getpeercert(True)

            until("the new certificate", lambda: shown() == ssl.PEM_cert_to_DER_cert(renewed))
        self.check()
        assert self.runs() == before, "a pod has restarted"

    def revoke_client(self):
        """Each replica refuses the client, and each pod gets the list without a restart."""
        before = self.runs()
        run(HOME + "/bin/remora", "issue", self.directory, "thief", "--role", "monitor")
        tls = ssl.create_default_context(cafile=self.directory + "/certificates/ca.crt")
        tls.check_hostname = False
        tls.load_cert_chain(self.directory + "/clients/thief.crt", self.directory + "/clients/thief.key")

        def code(short):
            try:
                return fetch(self.pod(short).address, 7400, "/status", tls)[0]
            except ssl.SSLError as alert:  # The crash log refuses a revoked certificate in the handshake.
                return 403 if alert.reason == "SSLV3_ALERT_CERTIFICATE_UNKNOWN" else alert

        def codes():
            return set(map(code, self.listed("replica")))

        assert codes() == {200}
        self.manage("revoke", "thief", "--patience", "120")
        assert codes() == {403}
        for short in self.listed():
            until("the list", lambda: "thief" in self.kubectl("exec", f"shop-{short}-0", "--", "cat", "group.revoked"))
        assert self.runs() == before, "a pod has restarted"

    def all_volumes_lost(self):
        """The group begins no second log, and "found" refuses by either of its notes."""
        machines = self.listed("replica", "memory")
        logs = {short: len(read(self.pod(short).log)) for short in machines}
        self.lose(*machines)
        if "--byzantine" in self.options:  # After a change of machines, replicas wait for the state of the previous log.
            until("the probes", lambda: all((self.pod(short).reported or [False])[0] for short in machines))
            for short in self.listed("replica"):
                assert fetch(self.pod(short).address, 7400, "/ready")[0] == 503
        else:
            until("the warning", lambda: any("begins no new log" in read(self.pod(short).log)[logs[short]:] for short in machines))
        assert "founded before" in self.manage("found", expects=2)
        os.remove(self.directory + "/founded")
        assert "ConfigMap" in self.manage("found", expects=2)
        self.manage("client", "status", "--wait-ready", "--patience", "15", expects=1)
        assert not self.endpoints() & {self.pod(short).address for short in machines}

    def uninstall(self):
        run("helm", "uninstall", "shop", "--namespace", self.namespace, "--ignore-not-found")
        self.kubectl("delete", "secrets,configmaps,persistentvolumeclaims", "--selector", "app.kubernetes.io/instance=shop")
        until("the end of the pods", lambda: not self.kubectl("get", "pods,persistentvolumeclaims,secrets", "--output=name"))


def connected(pod, port):
    """The addresses with a connection to a port of a pod. An empty one shows that it listens."""
    found = set()
    for table in glob.glob(f"/proc/{pod.pid}/net/tcp*"):
        for line in read(table).splitlines()[1:]:
            _, own, other, state = line.split()[:4]
            if int(own[-4:], 16) == port and state in ("01", "0A"):
                found.add(socket.inet_ntoa(struct.pack("=I", int(other[-13:-5], 16))) if state == "01" else "")
    return found


class Coordination(Group):
    port = 2181

    def admit(self):
        if self.listed("learner"):
            self.manage("client", "--patience", "120", "allow", "app", "world:anyone")

    def ask(self, kind, path, rest):
        """Sends one request of ZooKeeper's protocol in a new session. Returns the error code and the body."""
        with socket.create_connection((min(self.servers()), self.port), 20) as connection, connection.makefile("rb") as answers:
            for request in struct.pack("!iqiq", 0, 0, 20000, 0) + sized(bytes(16)), struct.pack("!ii", 1, kind) + sized(path.encode()) + rest:
                connection.sendall(sized(request))
                answer = answers.read(int.from_bytes(answers.read(4), "big"))
                if not answer:
                    raise ConnectionError("the server has closed the connection")
        return struct.unpack("!i", answer[12:16])[0], answer[16:]

    def put(self, key):
        rest = sized(b"kept") + struct.pack("!ii", 1, 31) + sized(b"world") + sized(b"anyone") + bytes(4)
        code, _ = until("an answer", lambda: self.ask(1, "/" + key, rest))
        assert code in (0, -110), code  # The node exists if an earlier attempt has lost its answer.

    def has(self, key):
        code, body = until("an answer", lambda: self.ask(4, "/" + key, b"\0"))
        return code == 0 and body.startswith(sized(b"kept"))


def sized(data):
    return struct.pack("!i", len(data)) + data


class Ordering(Group):
    port = 7050

    def put(self, key):
        """Transactions need Fabric's clients: see tests/fabric. Here the data is the channel."""

    def has(self, key):
        admin = self.directory + "/crypto/ordererOrganizations/orderer.test/users/Admin@orderer.test/tls"
        tls = ssl.create_default_context(cafile=admin + "/ca.crt")
        tls.check_hostname = False
        tls.load_cert_chain(admin + "/client.crt", admin + "/client.key")
        for short in self.listed("replica").keys() - {"new"}:  # An added orderer is in no channel.
            until(f"the channel at {short}", lambda: json.loads(
                fetch(self.pod(short).address, 9443, "/participation/v1/channels/demo", tls)[1]).get("height"))
        return True


class Own(Group):
    port = 8080
    values = {
        "ports": {"http": port},
        "program": {"image": "own:trial", "command": [
            "java", *QUICK.split(), "-cp", "/opt/program:/opt/remora/remora-apps.jar", "OwnService", "$(GROUP)", "$(MEMBER)"]}}

    def ask(self, path):
        def answered():
            code, text = fetch(min(self.servers()), self.port, path)
            return code == 200 and [text]

        return until("an answer", answered)[0]

    def put(self, key):
        self.ask(f"/{key}/kept")

    def has(self, key):
        return self.ask("/" + key) == "kept"


GROUPS = [
    Group("store", "--hosts a,b,c"),
    Group("byzantine-store", "--byzantine --hosts a,b,c,d"),
    Coordination("coordination", "--service coordination --hosts a,b,c --memory-hosts d,e,f"),
    Coordination("byzantine-coordination", "--service coordination --byzantine --hosts a,b,c,d --replicas 3"),
    Ordering("ordering", "--service ordering --hosts a,b,c"),
    Ordering("byzantine-ordering", "--service ordering --byzantine --hosts a,b,c,d"),
    Own("own", "--hosts a,b,c"),
    Own("byzantine-own", "--byzantine --hosts a,b,c,d")]

# A volume is lost after the changes of machines, because the group file is outdated then.
TASKS = [Group.install, Group.new_address, Group.drain, Group.scale_up, Group.replace_machine, Group.own_keys,
         Group.rolling_restart, Group.lost_volume, Group.scale_down, Group.renew_certificates, Group.revoke_client,
         Group.all_volumes_lost]


def take(group, task):
    name, start = f"{group.namespace}: {task.__name__.replace('_', ' ')}", time.monotonic()
    try:
        note = task(group)
        assert not node.errors, node.errors[0]
    except Exception as failure:
        traceback.print_exc()
        print(f"FAILED {name}: {' '.join(str(failure).split())[:300]}")
        return False
    print(f"passed {name} ({time.monotonic() - start:.0f} s)" + (f": {note}" if note else ""))
    return True


if unknown := set(CHOSEN) - {group.namespace for group in GROUPS}:
    sys.exit(f"no such group: {', '.join(unknown)}. There are: {', '.join(group.namespace for group in GROUPS)}")
for number in signal.SIGTERM, signal.SIGINT:  # The first process of a namespace would ignore them.
    signal.signal(number, lambda *_: os._exit(130))
os.umask(0o022)
os.makedirs(WORK + "/logs")
API = start_cluster()
NODES = node.Nodes(API, WORK, build_images(), 8)
failures = 0
for each in GROUPS:
    if not CHOSEN or each.namespace in CHOSEN:
        failures += not all(take(each, task) for task in TASKS)
        failures += not take(each, Group.uninstall)
sys.exit(failures > 0)

"""Stands in for the kubelets, the name server and the volumes of a cluster.

Each pod gets network, mount, process, IPC and host-name namespaces, a new address, and the command, environment, user,
mounts and probes of its specification. An image is a folder for /opt, on the system's /usr. Limits of resources and
seccomp profiles are not applied.
"""
import base64
import glob
import hashlib
import http.client
import http.server
import itertools
import json
import os
import re
import select
import shlex
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import threading
import time
import traceback
import urllib.parse

GATEWAY = "10.78.0.1"
API_PORT = 6443
KUBELET_PORT = 10250
JAVA_HOME = os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("javac"))))

# The exceptions of all threads. The trial fails if there is one.
errors = []


def background(work, *arguments):
    def guarded():
        try:
            work(*arguments)
        except Exception:
            errors.append(traceback.format_exc())

    threading.Thread(target=guarded, daemon=True).start()


def ip(words):
    subprocess.run(["ip", *words.split()], check=True)


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)


def now():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class Api:
    """Calls the API server, with one connection for each thread."""

    def __init__(self, certificate, token):
        self.tls = ssl.create_default_context(cafile=certificate)
        self.token = token
        self.local = threading.local()

    def __call__(self, method, path, body=None, accepts=()):
        if time.monotonic() - getattr(self.local, "used", -60) > 30:  # The server closes idle connections.
            self.local.connection = http.client.HTTPSConnection("127.0.0.1", API_PORT, context=self.tls)
        self.local.used = time.monotonic()
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": "Bearer " + self.token, "Content-Type": kind}
        self.local.connection.request(method, path, body and json.dumps(body), headers)
        answer = self.local.connection.getresponse()
        text = answer.read()
        if answer.status in accepts:
            return None
        if answer.status >= 300:
            raise RuntimeError(f"{method} {path}: {answer.status} {text}")
        return json.loads(text)


class Nodes:
    """Runs all pods of the cluster."""

    def __init__(self, api, work, images, count):
        self.api, self.work, self.images = api, work, images
        self.pods = {}  # by their uid
        self.names = {}
        self.serials = itertools.count(2)
        room = {"cpu": "8", "memory": "16Gi", "pods": "20"}
        for number in range(count):
            name = f"node-{number}"
            api("POST", "/api/v1/nodes", {
                "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
                "status": {
                    "capacity": room,
                    "conditions": [{"type": "Ready", "status": "True"}],
                    "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
                    "daemonEndpoints": {"kubeletEndpoint": {"Port": KUBELET_PORT}}}})
        for work in self.follow, self.serve_names, self.serve_commands:
            background(work)

    def pod(self, namespace, name):
        """The newest pod with this name, or None."""
        found = [pod for pod in list(self.pods.values()) if (pod.namespace, pod.name) == (namespace, name)]
        return found[-1] if found else None

    def follow(self):
        while True:
            pods = {pod["metadata"]["uid"]: pod for pod in self.api("GET", "/api/v1/pods")["items"]}
            for uid, pod in pods.items():
                if uid not in self.pods and "nodeName" in pod["spec"]:
                    self.pods[uid] = Pod(self, pod, next(self.serials))
                    background(self.pods[uid].live)
            for uid, pod in self.pods.items():
                pod.is_deleted = uid not in pods or "deletionTimestamp" in pods[uid]["metadata"]
            if any("nodeName" not in pod["spec"] for pod in pods.values()):
                self.provide_volumes()
            self.names = {
                "{}.{}.{}.svc.cluster.local".format(
                    end["hostname"], part["metadata"]["labels"]["kubernetes.io/service-name"], part["metadata"]["namespace"]
                ): end["addresses"][0]
                for part in self.api("GET", "/apis/discovery.k8s.io/v1/endpointslices")["items"]
                for end in part["endpoints"] or []
                if "hostname" in end and end["conditions"]["ready"]}
            time.sleep(0.4)

    def provide_volumes(self):
        for claim in self.api("GET", "/api/v1/persistentvolumeclaims")["items"]:
            about = claim["metadata"]
            if "volumeName" not in claim["spec"]:
                self.api("POST", "/api/v1/persistentvolumes", accepts=[409], body={
                    "metadata": {"name": about["uid"]},
                    "spec": {
                        "capacity": claim["spec"]["resources"]["requests"],
                        "accessModes": claim["spec"]["accessModes"],
                        "claimRef": {key: about[key] for key in ("namespace", "name", "uid")},
                        "hostPath": {"path": f"{self.work}/volumes/{about['uid']}"}}})

    def serve_names(self):
        """Answers for the ready endpoints of headless Services, without a cache."""
        port = socket.socket(type=socket.SOCK_DGRAM)
        port.bind((GATEWAY, 53))
        while True:
            query, asker = port.recvfrom(512)
            labels, at = [], 12
            while query[at]:
                labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
                at += 1 + query[at]
            address = self.names.get(".".join(labels))
            record = b""
            if address and query[at + 1:at + 3] == b"\0\1":  # IPv4
                record = struct.pack("!HHHIH", 0xC00C, 1, 1, 5, 4) + socket.inet_aton(address)
            head = struct.pack("!HHHHH", 0x8580 if address else 0x8583, 1, len(record) > 0, 0, 0)
            port.sendto(query[:2] + head + query[12:at + 5] + record, asker)

    def serve_commands(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", KUBELET_PORT), Exec)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.work + "/tls.crt", self.work + "/tls.key")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.nodes = self
        server.handle_error = lambda *_: errors.append(traceback.format_exc())
        server.serve_forever()


class Pod:
    """One pod with one container, from its start to its deletion."""

    def __init__(self, nodes, pod, serial):
        self.nodes, self.api, self.spec = nodes, nodes.api, pod["spec"]
        self.namespace, self.name, self.uid = (pod["metadata"][key] for key in ("namespace", "name", "uid"))
        self.path = f"/api/v1/namespaces/{self.namespace}/pods/{self.name}"
        (self.container,) = self.spec["containers"]
        self.net = f"pod{serial}"
        self.address = f"10.78.{serial // 250}.{serial % 250 + 2}"
        self.folder = f"{nodes.work}/pods/{self.net}"
        self.log = f"{nodes.work}/logs/{self.namespace}-{self.name}.log"
        self.user = self.spec["securityContext"]
        self.is_deleted = False
        self.restarts = 0
        self.pid = None
        self.reported = None
        self.secrets = {}
        self.environment = {"HOSTNAME": self.name, "PATH": f"/opt/remora/bin:{JAVA_HOME}/bin:/usr/bin:/bin"}
        for variable in self.container.get("env", []):
            self.environment[variable["name"]] = self.expand(variable["value"])

    def expand(self, word):
        return re.sub(r"\$\((\w+)\)", lambda match: self.environment.get(match[1], match[0]), word)

    def live(self):
        ip(f"netns add {self.net}")
        ip(f"link add {self.net} type veth peer name eth0 netns {self.net}")
        ip(f"link set {self.net} master switch up")
        for words in f"address add {self.address}/16 dev eth0", "link set eth0 up", "link set lo up":
            ip(f"-n {self.net} {words}")
        script = self.prepare()
        while not self.is_deleted:
            self.run(script)
            if not self.is_deleted:
                self.restarts += 1
                self.report(False, False)
                time.sleep(3)
        ip(f"link delete {self.net}")
        ip(f"netns delete {self.net}")
        self.api("DELETE", self.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}}, accepts=[404, 409])

    def prepare(self):
        """Makes the pod's files. Returns the script that mounts them, and starts the container."""
        root = self.folder + "/root"
        domain = f"{self.namespace}.svc.cluster.local"
        full = f"{self.spec['hostname']}.{self.spec['subdomain']}.{domain}"
        write(root + "/etc/hosts", f"127.0.0.1 localhost\n{self.address} {full} {self.spec['hostname']}\n")
        write(root + "/etc/resolv.conf", f"search {domain} svc.cluster.local cluster.local\nnameserver {GATEWAY}\noptions ndots:5\n")
        write(root + "/etc/nsswitch.conf", "hosts: files dns\n")
        write(root + "/etc/passwd", "remora:x:10001:10001::/home/remora:/bin/sh\n")
        system = ["/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", JAVA_HOME, *glob.glob("/etc/java*")]
        mounts = [(each, each, True) for each in system if os.path.isdir(each)]
        mounts += [("/dev", "/dev", False), (self.nodes.images[self.container["image"]], "/opt", True)]
        volumes = {volume["name"]: self.volume(volume) for volume in self.spec["volumes"]}
        mounts += [(volumes[at["name"]], at["mountPath"], at.get("readOnly")) for at in self.container["volumeMounts"]]
        os.makedirs(root + "/proc")
        steps = [["hostname", self.spec["hostname"]], ["mount", "--bind", root, root], ["mount", "-t", "proc", "proc", root + "/proc"]]
        for source, target, is_read_only in mounts:
            os.makedirs(root + target, exist_ok=True)
            steps.append(["mount", "--bind", "-o", "ro" if is_read_only else "rw", source, root + target])
        if self.container["securityContext"].get("readOnlyRootFilesystem"):
            steps.append(["mount", "-o", "remount,bind,ro", root])
        command = [self.expand(word) for word in self.container["command"] + self.container.get("args", [])]
        steps.append(["exec", "chroot", root, *self.as_user(command)])
        return "\n".join(map(shlex.join, steps))

    def as_user(self, command):
        return [
            "/usr/bin/setpriv", f"--reuid={self.user['runAsUser']}", f"--regid={self.user['runAsGroup']}",
            f"--groups={self.user['fsGroup']}", "--no-new-privs", "--bounding-set=-all", "--inh-caps=-all",
            "/usr/bin/env", "-i", "-C", self.container.get("workingDir", "/"),
            *(f"{name}={value}" for name, value in self.environment.items()), *command]

    def inside(self, command):
        """The command line that runs a command in the container."""
        return ["nsenter", f"--target={self.pid}", "--mount", "--net", "--pid", "--uts", "--ipc", "--root", "--wd", *self.as_user(command)]

    def volume(self, volume):
        folder = f"{self.folder}/{volume['name']}"
        if "persistentVolumeClaim" in volume:
            name = volume["persistentVolumeClaim"]["claimName"]
            claim = self.api("GET", f"/api/v1/namespaces/{self.namespace}/persistentvolumeclaims/{name}")
            folder = self.api("GET", "/api/v1/persistentvolumes/" + claim["spec"]["volumeName"])["spec"]["hostPath"]["path"]
        elif "secret" not in volume and "emptyDir" not in volume:
            raise NotImplementedError(volume)
        os.makedirs(folder, exist_ok=True)
        os.chown(folder, 0, self.user["fsGroup"])
        os.chmod(folder, 0o2775)
        if "secret" in volume and not self.project(volume):
            raise RuntimeError(f"the Secret of {self.name} is missing, or lacks a file")
        return folder

    def project(self, volume):
        """Writes a Secret as a kubelet does: each version has a folder, which the link ..data names."""
        folder, source = f"{self.folder}/{volume['name']}", volume["secret"]
        secret = self.api("GET", f"/api/v1/namespaces/{self.namespace}/secrets/{source['secretName']}", accepts=[404])
        if not secret or any(item["key"] not in secret["data"] for item in source["items"]):
            return False
        version, before = ".." + secret["metadata"]["resourceVersion"], self.secrets.get(folder)
        if version == before:
            return True
        for item in source["items"]:
            path = f"{folder}/{version}/{item['path']}"
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "wb") as file:
                file.write(base64.b64decode(secret["data"][item["key"]]))
            os.chown(path, 0, self.user["fsGroup"])
            os.chmod(path, source["defaultMode"] | 0o440)
        os.symlink(version, folder + "/..next")
        os.replace(folder + "/..next", folder + "/..data")
        if before:
            shutil.rmtree(f"{folder}/{before}")
        else:
            for name in os.listdir(f"{folder}/{version}"):
                os.symlink("..data/" + name, f"{folder}/{name}")
        self.secrets[folder] = version
        return True

    def run(self, script):
        """Runs the container until it ends, fails a probe for good, or the pod is deleted."""
        with open(self.log, "a") as log:
            print(f"== {now()} starts at {self.address}", file=log, flush=True)
            process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.net}", "unshare", "--mount", "--pid", "--uts", "--ipc", "--fork",
                 "sh", "-ec", script], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.pid = self.await_container(process)
        startup, liveness, readiness = (Probe(self, kind) for kind in ("startup", "liveness", "readiness"))
        synced = time.monotonic()
        while process.poll() is None and not self.is_deleted and not startup.has_failed() and not liveness.has_failed():
            for probe in [liveness, readiness] if startup.passes else [startup]:
                probe.take()
            self.report(startup.passes, startup.passes and readiness.passes)
            if time.monotonic() - synced > 3:
                synced = time.monotonic()
                for volume in self.spec["volumes"]:
                    if "secret" in volume:
                        self.project(volume)  # Without the Secret, the files stay.
            time.sleep(0.2)
        self.signal(signal.SIGTERM)
        try:
            process.wait(self.spec["terminationGracePeriodSeconds"])
        except subprocess.TimeoutExpired:
            self.signal(signal.SIGKILL)
            process.wait()
        self.pid = None

    @staticmethod
    def await_container(process):
        """The container's first process, once it has left root; None if it has ended."""
        while process.poll() is None:
            child = subprocess.run(["pgrep", "-P", str(process.pid)], capture_output=True, text=True).stdout.strip()
            mine = subprocess.run(["pgrep", "-P", str(process.pid), "-u", "0"], capture_output=True, text=True).stdout
            if child and not mine:
                return int(child)
            time.sleep(0.1)
        return None

    def signal(self, number):
        try:
            if self.pid:
                os.kill(self.pid, number)
        except ProcessLookupError:
            pass  # It has ended by itself.

    def report(self, has_started, is_ready):
        if self.reported == (has_started, is_ready, self.restarts):
            return
        self.reported = (has_started, is_ready, self.restarts)
        self.api("PATCH", self.path + "/status", accepts=[404, 409], body={
            "metadata": {"uid": self.uid},
            "status": {
                "phase": "Running", "podIP": self.address, "podIPs": [{"ip": self.address}],
                "conditions": [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": now()}],
                "containerStatuses": [{
                    "name": self.container["name"], "image": self.container["image"], "imageID": "",
                    "started": has_started, "ready": is_ready, "restartCount": self.restarts,
                    "state": {"running": {"startedAt": now()}}}]}})


class Probe:
    """A probe of one run of a container. One that the container does not have always passes."""

    def __init__(self, pod, kind):
        self.pod, self.spec = pod, pod.container.get(kind + "Probe")
        self.passes = self.spec is None
        self.failures = 0
        self.due = 0

    def has_failed(self):
        return self.spec is not None and self.failures >= self.spec["failureThreshold"]

    def take(self):
        if self.spec is not None and time.monotonic() >= self.due:
            self.due = time.monotonic() + self.spec["periodSeconds"]
            self.failures = 0 if self.succeeds() else self.failures + 1
            self.passes = self.failures == 0 or (self.passes and not self.has_failed())

    def succeeds(self):
        action = self.spec.get("httpGet") or self.spec["tcpSocket"]
        (port,) = (each["containerPort"] for each in self.pod.container["ports"] if each["name"] == action["port"])
        connection = http.client.HTTPConnection(self.pod.address, port, timeout=self.spec["timeoutSeconds"])
        try:
            connection.connect()
            if "httpGet" not in self.spec:
                return True
            connection.request("GET", action["path"])
            return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


class Exec(http.server.BaseHTTPRequestHandler):
    """Serves kubectl exec over a WebSocket. The first byte of each message names its stream."""

    STDIN, STDOUT, STDERR, RESULT, END = 0, 1, 2, 3, 255
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass  # The API server logs failed requests.

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        _, _, namespace, name, _ = url.path.split("/")
        query = urllib.parse.parse_qs(url.query, keep_blank_values=True)
        process = subprocess.Popen(
            self.server.nodes.pod(namespace, name).inside(query["command"]), bufsize=0,
            stdin=subprocess.PIPE if "input" in query else subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        key = self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(hashlib.sha1(key.encode()).digest()).decode())
        self.send_header("Sec-WebSocket-Protocol", "v5.channel.k8s.io")
        self.end_headers()
        self.close_connection = True
        # One thread serves all streams, because a TLS socket must not be read and written at once.
        outputs = {process.stdout: self.STDOUT, process.stderr: self.STDERR}
        while outputs:
            ready = [self.connection] if self.connection.pending() else select.select([self.connection, *outputs], [], [])[0]
            for source in ready:
                if source is self.connection:
                    self.receive(process)
                elif data := source.read(16384):
                    self.send(2, bytes([outputs[source]]) + data)
                else:
                    del outputs[source]
        code = process.wait()
        result = {"status": "Failure", "reason": "NonZeroExitCode", "details": {"causes": [{"reason": "ExitCode", "message": str(code)}]}}
        self.send(2, bytes([self.RESULT]) + json.dumps(result if code else {"status": "Success"}).encode())
        self.send(8, struct.pack("!H", 1000))
        while self.connection.recv(16384):  # Unread input would reset the connection.
            pass

    def send(self, kind, data):
        size = bytes([len(data)]) if len(data) < 126 else struct.pack("!BH", 126, len(data))
        self.connection.sendall(bytes([0x80 | kind]) + size + data)

    def take(self, count):
        data = b""
        while len(data) < count:
            part = self.connection.recv(count - len(data))
            if not part:
                raise EOFError("kubectl has left before its command ended")
            data += part
        return data

    def receive(self, process):
        message, is_last = b"", False
        while not is_last:
            first, second = self.take(2)
            size = second & 127
            if size >= 126:
                size = int.from_bytes(self.take(2 if size == 126 else 8), "big")
            mask = self.take(4)
            data = bytes(byte ^ mask[at % 4] for at, byte in enumerate(self.take(size)))
            if first & 15 == 9:  # a ping
                self.send(10, data)
                is_last = not message
            else:
                message, is_last = message + data, first & 0x80
        if message == bytes([self.END, self.STDIN]):
            process.stdin.close()
        elif message[:1] == bytes([self.STDIN]):
            process.stdin.write(message[1:])

"""A pytest plugin that gives kazoo's tests a group of this service in place of ZooKeeper's servers."""

import contextlib
import os
import random
import re
import secrets
import shutil
import socket
import subprocess
import tempfile
import types
from pathlib import Path

import kazoo.protocol.connection
import kazoo.testing.harness
import pytest
from kazoo.client import KazooClient
from kazoo.recipe.lock import Semaphore

NUMBERS = (1, 2, 3)
SEED = os.environ.get("REMORA_TEST_SEED", "1")
LIAR = os.environ.get("REMORA_LIAR")

# The users that kazoo's tests expect. The password of "super" is "test".
SUPER = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_jaasuser="jaas_password"; };'


def free_ports(count):
    """Ports below the range that the system assigns, so no connection takes one while its server is stopped."""
    ports = []
    for port in range(19_000, 20_000):
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):  # OSError: it is taken
            ports.append(port)
        if len(ports) == count:
            return ports
    raise RuntimeError(f"fewer than {count} free ports between 19000 and 20000")


class Server:
    def __init__(self, folder, role, port):
        self.folder, self.role, self.client_port = folder, role, port
        self.address = f"127.0.0.1:{port}"
        self.process = None

    @property
    def running(self):
        return self.process is not None

    def run(self):
        if not self.running:
            options = f"--group group.yaml {self.role} --until-input-ends"
            options += f" --connections-max 0 --jaas jaas.conf --super-digest {SUPER}"
            command = [os.environ["REMORA"], "coordination", *options.split()]
            self.process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            # Some tests allow only 5 seconds from here, too few to start a JVM on a busy machine.
            assert self.process.stdout.readline(), f"the server with {self.role} did not start"

    def stop(self):
        if self.running:
            self.process.communicate()  # ends its input
            self.process = None


class Group(list):
    replicas = []  # the servers that the tests do not see

    def __init__(self, folder):
        ports = free_ports(3 * len(NUMBERS))
        super().__init__(Server(folder, f"--number {n} --with-memory", ports.pop()) for n in NUMBERS)
        lines = ["key-file: group.key", "log: {heartbeat-micros: 100000}", "memories:"]
        lines += [f'  - {{listen: "tcp:127.0.0.1:{ports.pop()}", store: memory-{n}, fsync: none}}' for n in NUMBERS]
        lines += ["replicas:"]
        lines += [f'  - {{listen: "tcp:127.0.0.1:{ports.pop()}", clients: {server.client_port}}}' for server in self]
        (folder / "group.yaml").write_text("\n".join(lines))
        (folder / "group.key").touch(0o600)
        (folder / "group.key").write_text(secrets.token_hex(32))

    def start(self):
        for server in self:
            server.run()
        for server in self:
            client = KazooClient(server.address, connection_retry={"max_tries": -1, "max_delay": 1})
            client.start(timeout=120)
            client.stop()
            client.close()

    def stop(self):
        for server in self:
            server.stop()


class Learners(Group):
    """Three learners of a Byzantine group. Its replicas run all the time, and replica 2 lies."""

    def __init__(self, folder):
        def remora(*words):
            subprocess.run([os.environ["REMORA"], *words], cwd=folder, check=True, stdout=subprocess.DEVNULL)

        remora("init", ".", "--service", "coordination", "--byzantine")
        head, replicas = (folder / "group.yaml").read_text().split("replicas:")
        (folder / "group.yaml").write_text(re.sub(r"(?m)^  - .*", r"\g<0>\n    fsync: none", head) + "replicas:" + replicas)
        roles = [f"--number {n} --with-memory" + (f" --liar {LIAR}" if n == 2 else "") for n in NUMBERS]
        self.replicas = [Server(folder, role, None) for role in roles]
        for replica in self.replicas:
            replica.run()
        for n, port in zip(NUMBERS, free_ports(len(NUMBERS))):
            rights = ["digest:*", "ip:*", "sasl:*", "super"]
            remora("client", "--group=group.yaml", "--patience=120", "add-learner", f"l{n}", f"--clients={port}", *rights)
            self.append(Server(folder, f"--learner l{n}", port))


def pytest_configure(config):
    folder = Path(tempfile.mkdtemp(prefix="remora-kazoo-"))
    (folder / "jaas.conf").write_text(JAAS)
    group = Learners(folder) if LIAR else Group(folder)
    kazoo.testing.harness.get_global_cluster = lambda: group
    config.add_cleanup(lambda: shutil.rmtree(folder))
    for server in group.replicas + group:  # The last one stops first.
        config.add_cleanup(server.stop)


def pytest_runtest_setup(item):
    """Lets all clients of a test try the servers in one order, which follows from the seed and the test's name.

    Tests such as test_lock_ephemeral write with one client and read with another, without a sync. At another server
    that read may be stale, as ZooKeeper's protocol allows.
    """
    seed = f"{SEED} {item.nodeid.partition('::')[2]}"

    def shuffle(servers):
        servers.sort()
        random.Random(seed).shuffle(servers)

    kazoo.protocol.connection.random = types.SimpleNamespace(shuffle=shuffle, randint=random.Random(seed).randint)


@pytest.fixture(autouse=True)
def ordered_session_loss(request, monkeypatch):
    """Lets test_handle_session_loss drop its session only when both of its other threads wait for that.

    The client sets the semaphore's event when it drops the session, and clears it when it tries again. A thread that
    comes later waits for ever, whatever the server does.
    """
    if request.node.name != "test_handle_session_loss":
        return
    expire = kazoo.testing.harness.KazooTestHarness.expire_session

    def waiting(client):
        owners = (getattr(listener, "__self__", None) for listener in list(client.state_listeners))
        return sum(len(owner.wake_event._cond._waiters) for owner in owners if isinstance(owner, Semaphore))

    def expire_in_order(test, make_event):
        while waiting(test.client) < 2:
            test.client.handler.sleep_func(0.01)
        expire(test, make_event)

    monkeypatch.setattr(kazoo.testing.harness.KazooTestHarness, "expire_session", expire_in_order)


def pytest_terminal_summary(terminalreporter):
    liar = f"REMORA_LIAR={LIAR} " if LIAR else ""
    for report in terminalreporter.getreports("failed") + terminalreporter.getreports("error"):
        names = " and ".join(report.nodeid.split("::")[1:])
        terminalreporter.write_line(f"A test failed. To repeat it alone:\n  {liar}REMORA_TEST_SEED={SEED} tests/zookeeper/kazoo -k '{names}'")

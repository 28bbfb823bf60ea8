package org.remora.tests.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.security.auth.login.Configuration;
import org.apache.kerby.kerberos.kerb.KrbException;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.support.Outside;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/** ZooKeeper's own client logs in by Kerberos, and the audit log shows what it does. */
@Outside
@Slow
class SecuredSiteTest {
  private static final String LOGIN_FILE = "java.security.auth.login.config";
  private static final String SERVICE = "zookeeper/localhost";
  private static final byte[] EMPTY = {};

  @TempDir private static Path directory;
  private static SimpleKdcServer kdc;
  private static Path jaas;

  @BeforeAll
  static void startKdc() throws Exception {
    kdc = new SimpleKdcServer();
    kdc.setWorkDir(directory.toFile());
    kdc.setKdcHost("127.0.0.1");
    kdc.setKdcRealm("EXAMPLE.COM");
    kdc.setAllowUdp(false);
    kdc.setKdcTcpPort(Ports.reserve());
    kdc.init();
    kdc.start();
    // The second export of a principal gives it new keys, so the first keytab is outdated.
    export(SERVICE, "outdated");
    kdc.deletePrincipal(SERVICE);
    export(SERVICE, "server");
    export("kafka/broker", "client");
    jaas = write("jaas.conf", section("Server", SERVICE, "server"));
    System.setProperty(
        LOGIN_FILE, write("client.conf", section("Client", "kafka/broker", "client")).toString());
    Configuration.setConfiguration(null);
  }

  private static void export(String principal, String keytab) throws KrbException {
    kdc.createPrincipal(principal);
    kdc.getKadmin().exportKeytab(directory.resolve(keytab).toFile(), principal);
  }

  private static String section(String name, String principal, String keytab) {
    return """
    %s {
      com.sun.security.auth.module.Krb5LoginModule required
      useKeyTab=true storeKey=true useTicketCache=false refreshKrb5Config=true
      keyTab="%s" principal="%s@EXAMPLE.COM";
    };
    """
        .formatted(name, directory.resolve(keytab), principal);
  }

  private static Path write(String name, String text) throws Exception {
    return Files.writeString(directory.resolve(name), text);
  }

  @AfterAll
  static void stopKdc() throws KrbException {
    System.clearProperty(LOGIN_FILE);
    Configuration.setConfiguration(null);
    kdc.stop();
  }

  private static Remora serve(Path logins, String config) throws Exception {
    return Remora.serve(
        "--clients 0 --store none --jaas %s --config %s", logins, write("zoo.cfg", config));
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, kafka/broker@EXAMPLE.COM",
    "true, false, kafka@EXAMPLE.COM",
    "false, true, kafka/broker",
    "true, true, kafka"
  })
  void aPrincipalOwnsItsNodes(boolean removeHost, boolean removeRealm, String name)
      throws Exception {
    String config =
        "kerberos.removeHostFromPrincipal=%s\nkerberos.removeRealmFromPrincipal=%s"
            .formatted(removeHost, removeRealm);
    try (Remora server = serve(jaas, config);
        Client owner = new Client(server.port(), 60_000, true);
        Client other = new Client(server.port())) {
      owner.zk.create("/mine", EMPTY, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
      assertThat(owner.zk.getACL("/mine", null))
          .containsExactly(new ACL(ZooDefs.Perms.ALL, new Id("sasl", name)));
      assertThatThrownBy(() -> other.zk.getData("/mine", false, null))
          .isInstanceOf(KeeperException.NoAuthException.class);
      other.zk.create("/theirs", EMPTY, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
      assertThatThrownBy(() -> owner.zk.getData("/theirs", false, null))
          .isInstanceOf(KeeperException.NoAuthException.class);
    }
  }

  @Test
  void aPrincipalMayBeTheSuperuser() throws Exception {
    try (Remora server = serve(jaas, "superUser=kafka/broker@EXAMPLE.COM");
        Client root = new Client(server.port(), 60_000, true);
        Client other = new Client(server.port())) {
      other.zk.create("/theirs", EMPTY, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
      assertThat(root.zk.getData("/theirs", false, null)).isEmpty();
    }
  }

  @Test
  void aTicketForOtherKeysIsRefused() throws Exception {
    // Without isInitiator=false, the KDC would refuse the server itself.
    String outdated = section("Server", SERVICE, "outdated");
    assertThat(Remora.refusal("--jaas %s", write("outdated.conf", outdated)))
        .contains("the Kerberos login failed");
    String accepting = outdated.replace("required", "required isInitiator=false");
    assertThat(Remora.refusal("--jaas %s", write("none.conf", accepting.replace("outdated", "no"))))
        .contains("has no keys");
    try (Remora server = serve(write("outdated.conf", accepting), "");
        Client client = new Client(server.port(), 60_000, true)) {
      assertThatThrownBy(() -> client.fill("/node", 1)).isInstanceOf(KeeperException.class);
      await("the failed login")
          .until(() -> server.log(), seen -> seen.contains("its login failed"));
      assertThat(Remora.ask(server.port(), "mntr")).contains("zk_znode_count\t4\n");
    }
  }

  @Test
  void theAuditLogHasEachChangeAndEachRefusal() throws Exception {
    try (Remora server = serve(jaas, "audit.enable=true\nsessionRequireClientSASLAuth=true")) {
      String who;
      try (Client client = new Client(server.port(), 60_000, true)) {
        client.create("/n-", EMPTY, CreateMode.EPHEMERAL_SEQUENTIAL);
        who = "session=0x" + Long.toHexString(client.zk.getSessionId());
        client.zk.multi(
            List.of(
                Op.create("/a", EMPTY, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.CONTAINER),
                Op.setData("/a", EMPTY, 0),
                Op.check("/a", 1),
                Op.create("/b", EMPTY, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT),
                Op.delete("/b", 0)));
        // The name of this user must not add a field or a line.
        client.zk.addAuthInfo("digest", "x\toperation=forged\n:secret".getBytes(UTF_8));
        client.zk.setACL("/a", ZooDefs.Ids.READ_ACL_UNSAFE, -1);
        client.zk.getData("/a", false, null);
        assertThatThrownBy(() -> client.zk.setData("/a", EMPTY, -1))
            .isInstanceOf(KeeperException.NoAuthException.class);
        assertThatThrownBy(() -> client.zk.multi(List.of(Op.delete("/b", -1))))
            .isInstanceOf(KeeperException.NoNodeException.class);
      }
      List<String> lines = server.log().lines().filter(line -> line.contains(who)).toList();
      assertThat(lines.get(0))
          .contains("kafka/broker@EXAMPLE.COM", "\tip=127.0.0.1\t", who + "\tuser=");
      assertThat(lines)
          .map(line -> line.replaceAll(".*\toperation=", "").replace('\t', ' '))
          .containsExactly(
              "create znode=/n-0000000000 znode_type=ephemeral_sequential result=success",
              "create znode=/a znode_type=container result=success",
              "setData znode=/a result=success",
              "create znode=/b znode_type=persistent result=success",
              "delete znode=/b result=success",
              "setAcl znode=/a acl=world:anyone:r result=success",
              "setData znode=/a result=failure",
              "multiOperation result=failure",
              "ephemeralZNodeDeletionOnSessionCloseOrExpire znode=/n-0000000000 result=success");
      assertThat(server.log()).doesNotContain("\toperation=forged").contains("operation=forged");
      assertThat(server.log()).contains("operation=serverStart\tresult=success");
    }
  }
}

package org.remora.apps.init;

import static org.remora.apps.init.NewGroup.APPLICATION;
import static org.remora.apps.init.NewGroup.KEY;
import static org.remora.apps.init.NewGroup.MONITOR;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.remora.apps.init.NewGroup.Machine;
import org.remora.apps.init.NewOrderers.ChannelText;

/** The parts of a new group that tolerates crashes. */
final class NewCrashLog implements NewLog {
  /**
   * Whether the members share a key. Cards have no TLS, so there certificates do not replace it.
   */
  private static boolean hasKey(NewGroup group) {
    return !group.tls() || group.isOverRdma();
  }

  @Override
  public void writeCredentials(
      NewGroup group, NewFiles files, Duration lifetime, List<String> aliases) throws IOException {
    List<Holder> clients = group.isStore() ? List.of(MONITOR, APPLICATION) : List.of(MONITOR);
    if (group.tls()) {
      NewGroup.writeCertificates(files, lifetime, aliases, group.holders(aliases, clients));
    }
    if (hasKey(group)) {
      byte[] key = new byte[32];
      new SecureRandom().nextBytes(key);
      files.writeSecret(KEY, HexFormat.of().formatHex(key) + "\n");
      for (Holder client : group.tls() ? List.<Holder>of() : clients) {
        client.writeToken(files, key);
      }
    }
  }

  @Override
  public String credentialsYaml(NewGroup group) {
    return (hasKey(group) ? "key-file: " + KEY + "\n" : "") + (group.tls() ? TLS_YAML : "");
  }

  @Override
  public String identityYaml() {
    int id = new SecureRandom().nextInt(1, Integer.MAX_VALUE);
    return "id: \"%08x\" # never change it, and give it to no other group\n".formatted(id);
  }

  @Override
  public String durabilityYaml() {
    return "kept-by: majority # writes wait while most replicas are down or behind\n";
  }

  /** Clients with TLS do not get the shared key, with which they could act as members. */
  @Override
  public List<String> memberKeys(NewGroup group, String... members) {
    return group.tls() && group.isOverRdma() ? List.of(KEY) : List.of();
  }

  @Override
  public List<Machine> keyHolders(NewGroup group) {
    return List.of(group.sharedMachine());
  }

  @Override
  public List<Machine> applications(NewGroup group) {
    return group.isStore()
        ? List.of(Machine.ofClient("an application", group.needs(APPLICATION), "put colour red"))
        : List.of();
  }

  @Override
  public String fault() {
    return "fail";
  }

  @Override
  public ChannelText channel(NewGroup group) {
    return new ChannelText("etcdraft", "", List.of());
  }
}

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.remora.checking.machine.MachineTrial;
import org.remora.group.TestGroup;
import org.remora.testing.Trials;

/** Tests the map with three members in this JVM, over real sockets and files, and simulated. */
@Timeout(300)
class ReplicatedMapTest {
  @Test
  void theMapOutlivesItsLeaderAndARestartOfAllMembers() throws Exception {
    try (var group = TestGroup.of(3, ReplicatedMap.MAP).seed(1).start()) {
      assertEquals("was null", group.any().submit(new ReplicatedMap.Put("colour", "red")).get());

      group.kill(group.leader().number());
      assertEquals("was red", group.any().submit(new ReplicatedMap.Put("colour", "blue")).get());

      group.restartAll();
      assertEquals("is blue", group.any().read(new ReplicatedMap.Get("colour")).get());
    }
  }

  /** The member misses so many commands that it gets a snapshot in their place. */
  @Test
  void anIsolatedMemberCatchesUp() throws Exception {
    try (var group = TestGroup.of(3, ReplicatedMap.MAP).seed(1).start()) {
      group.isolate(3);
      for (int i = 0; i < 100; i++) {
        group.any().submit(new ReplicatedMap.Put("key " + i, "value " + i)).get();
      }

      group.heal();
      assertEquals("is value 0", group.member(3).read(new ReplicatedMap.Get("key 0")).get());
    }
  }

  /** Both logs in the simulator, with frequent snapshots, restarts and liars. */
  @Test
  void allReplicasAgree() {
    var map = ReplicatedMap.MAP;
    var trial =
        MachineTrial.of(
            map::machine,
            random ->
                map.encode(new ReplicatedMap.Put("k" + random.nextInt(5), "v" + random.nextInt(9))),
            random -> map.encode(new ReplicatedMap.Get("k" + random.nextInt(5))));
    Trials.of(1, 30).check(trial);
  }
}

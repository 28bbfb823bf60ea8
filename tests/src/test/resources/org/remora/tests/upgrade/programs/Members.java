import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;

/** Runs all members of a group in this JVM. */
class Members {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  interface Start<M> { M start(MemberStarter starter) throws Exception; }

  static <M extends Member> List<M> start(Group group, Start<M> each) throws Exception {
    List<M> members = new ArrayList<>();
    for (int number = 1; number <= group.replicas().size(); number++) {
      members.add(each.start(group.member(number).withMemory(true)));
    }
    for (Member member : members) {
      member.awaitReady(PATIENCE);
    }
    return members;
  }

  static void closeTogether(List<? extends Member> members) throws InterruptedException {
    List<Thread> closing = members.stream().map(member -> Thread.ofPlatform().start(member::close)).toList();
    for (Thread thread : closing) {
      thread.join();
    }
  }
}

package com.example.shop;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.*;
import java.util.concurrent.*;
import org.remora.group.*;
import org.remora.socket.Endpoint;

/** A process of {@link KillTest}. It submits moves until it gets a line, and prints each answer. */
class Worker {
  static final int PENDING = 8;

  static int members(boolean byzantine) { return byzantine ? 4 : 3; }

  static Group group(Path directory, boolean byzantine) throws IOException {
    GroupBuilder group = Group.builder().key("a secret of thirty-two bytes ...".getBytes()).directory(directory.resolve("data"));
    for (int n = 1; n <= members(byzantine); n++) {
      group.member(Endpoint.unix(directory.resolve("r" + n)), Endpoint.unix(directory.resolve("m" + n)));
    }
    // Frequent checkpoints, so that kills hit them.
    if (byzantine) group.byzantineTrial(directory.resolve("keys"), 1).lyingMemories(1).set("byzantine.checkpoint-entries", 128);
    return group.build();
  }

  /** Reports loads. A trapped one waits to be killed once it has committed the first part. */
  static class Watched extends Shop {
    final boolean trapped;
    boolean hasLoaded;

    Watched(Path file, boolean trapped) throws SQLException {
      super(file);
      this.trapped = trapped;
    }

    @Override
    public void clear() {
      System.out.println("loading");
      super.clear();
    }

    @Override
    public void load(byte[] part) throws IOException {
      super.load(part);
      hasLoaded = true;
    }

    @Override
    public void commit() throws SQLException {
      super.commit();
      if (trapped && hasLoaded) {
        System.out.println("trapped");
        new Semaphore(0).acquireUninterruptibly();
      }
    }
  }

  public static void main(String[] args) throws Exception { // directory, byzantine, member, run, trapped
    Path directory = Path.of(args[0]);
    var starter = group(directory, Boolean.parseBoolean(args[1])).member(Integer.parseInt(args[2])).withMemory(true);
    Shop shop = new Watched(directory.resolve(args[2] + ".db"), Boolean.parseBoolean(args[4]));
    try (var member = starter.start(Shop.SERVICE, shop)) {
      Scanner in = new Scanner(System.in);
      var stop = CompletableFuture.runAsync(in::nextLine);
      Random random = new Random(Long.parseLong(args[3]));
      while (!stop.isDone()) {
        Map<String, CompletableFuture<Long>> answers = new LinkedHashMap<>();
        for (int i = 0; i < PENDING; i++) {
          String remark = args[3] + "-" + random.nextLong() + ".".repeat(150);
          answers.put(remark, member.submit(new Shop.Move("item" + random.nextInt(20), random.nextInt(21) - 10, remark)));
        }
        answers.forEach((remark, answer) -> System.out.println("answer " + remark + " " + outcome(answer, member)));
      }
      System.out.println("idle");
      in.nextLine(); // all are idle
      member.read(new Shop.Count("item0")).join();
      System.out.println("level");
      in.nextLine();
    }
  }

  static String outcome(CompletableFuture<Long> answer, Member member) {
    try {
      return answer.join() + " .";
    } catch (CompletionException e) {
      if (e.getCause() instanceof Shop.SoldOut) return "refused .";
      throw new IllegalStateException("the member has stopped: " + member.failure(), e);
    }
  }
}

package com.example.bank;

import java.nio.file.Path;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Function;
import org.remora.group.*;

/** A member of any version that takes lines of text. */
public record Teller<S>(Replicated<S> member, Function<Scanner, ?> parser) {
  public static void main(String[] args) throws Exception {
    if (args.length != 3 || !args[2].matches("v[123]")) {
      throw new IllegalArgumentException("arguments: GROUP-FILE MEMBER v1|v2|v3");
    }
    var starter = Group.read(Path.of(args[0])).member(Integer.parseInt(args[1]));
    if (args[2].equals("v1")) new Teller<>(starter.start(Bank1.SERVICE), Bank1::parse).serve();
    else if (args[2].equals("v2")) new Teller<>(starter.start(Bank2.SERVICE), Bank2::parse).serve();
    else new Teller<>(starter.start(Bank3.SERVICE), Bank3::parse).serve();
  }

  void serve() throws Exception {
    Runtime.getRuntime().addShutdownHook(new Thread(member::close)); // Ctrl-C is a clean stop
    try (member) {
      member.awaitReady(Duration.ofMinutes(5));
      print("member", CompletableFuture.completedFuture("ready"));
      print("version", member.upgraded().thenApply(done -> member.version()));
      for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
        String line = in.nextLine();
        var printed = print(line, ask(line));
        if (!line.endsWith(" &")) printed.join();
      }
    }
  }

  @SuppressWarnings("unchecked") // the parser returns requests of this member's service
  CompletableFuture<?> ask(String line) {
    try {
      Object request = parser.apply(new Scanner(line));
      if (request instanceof Query) return member.read((Query<S, ?>) request);
      return member.submit((Command<S, ?>) request);
    } catch (NoSuchElementException e) {
      return CompletableFuture.failedFuture(new IllegalArgumentException("bad line: see README.md"));
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Prints on another thread, because a full pipe must not block the member's event loop. */
  static CompletableFuture<Void> print(String line, CompletableFuture<?> answer) {
    return answer.thenApply(Object::toString).exceptionally(e -> e.getCause().toString())
        .thenAcceptAsync(text -> System.out.println(line + " -> " + text));
  }
}

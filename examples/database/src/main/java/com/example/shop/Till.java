package com.example.shop;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Scanner;
import java.util.concurrent.CompletionException;
import org.remora.group.*;

/** A member that takes lines of text. */
public class Till {
  public static void main(String[] args) throws Exception {
    if (args.length != 3) throw new IllegalArgumentException("arguments: GROUP-FILE MEMBER DATABASE-FILE");
    var starter = Group.read(Path.of(args[0])).member(Integer.parseInt(args[1]));
    try (DatabaseMember<Shop> member = starter.start(Shop.SERVICE, new Shop(Path.of(args[2])))) {
      member.awaitReady(Duration.ofMinutes(5));
      System.out.println("ready: type ITEM AMOUNT to move goods, or ITEM to count them");
      for (Scanner in = new Scanner(System.in); in.hasNextLine() && member.failure().isEmpty(); ) {
        String[] words = in.nextLine().strip().split(" +", 3);
        try {
          System.out.println(words.length == 1
              ? member.read(new Shop.Count(words[0])).join()
              : member.submit(new Shop.Move(words[0], Integer.parseInt(words[1]), words.length > 2 ? words[2] : "")).join());
        } catch (IllegalArgumentException e) {
          System.out.println("bad line: " + e.getMessage());
        } catch (CompletionException e) {
          System.out.println(e.getCause());
        }
      }
      if (member.failure().isPresent()) throw new IllegalStateException(member.failure().get());
    }
  }
}

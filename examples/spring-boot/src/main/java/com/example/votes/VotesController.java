package com.example.votes;

import java.util.concurrent.CompletableFuture;
import org.remora.group.Replicated;
import org.springframework.web.bind.annotation.*;

/** Returns the member's futures, so no thread waits for the group. */
@RestController
@RequestMapping("/votes/{choice}")
class VotesController {
  private final Replicated<Votes> member;

  VotesController(Replicated<Votes> member) {
    this.member = member;
  }

  @PostMapping
  CompletableFuture<Long> vote(@PathVariable String choice) {
    return member.submit(new Votes.Vote(choice));
  }

  @GetMapping
  CompletableFuture<Long> count(@PathVariable String choice) {
    return member.read(new Votes.Count(choice));
  }
}

package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Reply.Kind;
import org.remora.byzantine.log.format.UsedNumbers;
import org.remora.memory.Coin;
import org.remora.memory.Value;

/** Falsifies a replica's answers to clients: repeats old ones, truncates them, or invents some. */
final class LyingMouth {
  private final Coin coin;
  private final List<Value> heard = new ArrayList<>();

  LyingMouth(Coin coin) {
    this.coin = coin;
  }

  Value answer(Value answer) {
    heard.add(answer);
    Reply reply = Reply.decode(answer);
    if (reply != null && UsedNumbers.of(reply) != null && coin.flip()) {
      return new UsedNumbers(coin.flip() ? 0 : Long.MAX_VALUE, 0).reply().encode();
    }
    return switch ((int) coin.below(6)) {
      case 0 -> answer;
      case 1 -> heard.get((int) coin.below(heard.size()));
      case 2 -> Reply.ENDED.encode();
      case 3 -> Reply.refused("no").encode();
      case 4 -> answer.slice(0, (int) coin.below(answer.length()));
      default -> new Reply(Kind.RESULT, Value.ofWord(coin.below(30))).encode();
    };
  }
}

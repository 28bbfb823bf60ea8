package org.remora.apps.group;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.store.KeyPage;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The action {@code list} of {@code remora client}. */
@Command(
    name = "list",
    description = "Prints the keys that begin with a prefix, in their order, one on each line.",
    footer = {"", "Examples:", "  remora client --group demo/group.yaml list jobs/ --limit 20"})
final class ListAction implements Callable<Integer> {
  @ParentCommand private ClientCommand parent;

  @Parameters(paramLabel = "PREFIX", arity = "0..1", description = "By default all keys.")
  private String prefix = "";

  @Option(names = "--after", paramLabel = "KEY", description = "Begins after this key.")
  private @Nullable String after;

  @Option(names = "--limit", paramLabel = "N", description = "Prints at most so many keys.")
  private long limit = Long.MAX_VALUE;

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new BadInputException("--limit must be at least 1, not " + limit);
    } else if (after != null && !after.startsWith(prefix)) {
      throw new BadInputException("--after must begin with the prefix " + prefix);
    }
    return parent.askForKey(this::list);
  }

  private int list(KeyValueClient client)
      throws StoreClient.NoAnswerException, InterruptedException {
    PrintWriter out = parent.out();
    List<String> forJson = new ArrayList<>();
    String last = after;
    boolean more = true;
    // An error of the output means that its reader has ended, as 'head' does.
    for (long left = limit; more && left > 0 && !out.checkError(); ) {
      KeyPage page = client.list(prefix, last, (int) Math.min(left, KeyPage.KEYS_MAX));
      for (String key : page.keys()) {
        if (parent.printsJson()) {
          forJson.add(key);
        } else {
          out.println(key);
        }
        last = key;
      }
      left -= page.keys().size();
      more = page.more();
    }
    boolean hasMore = more;
    if (parent.printsJson()) {
      parent.print(object -> {
        JsonArrays.strings(object, "keys", forJson);
        object.writeBooleanProperty("more", hasMore);
      });
    } else if (hasMore && !out.checkError()) {
      parent.err().println("More keys follow: continue with --after and the last one.");
    }
    return ExitCode.HOLDS;
  }
}

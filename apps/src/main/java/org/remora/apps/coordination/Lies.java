package org.remora.apps.coordination;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.checking.adversary.Liar;
import org.remora.coordination.CoordinationLiar;
import org.remora.memory.internal.Names;

/**
 * The value of {@code --liar}: the lies of a replica that tests a Byzantine group.
 *
 * @param inTheLog its behaviour in the log's protocol; null for the correct one
 * @param inTheService the commands that its server forges
 */
record Lies(@Nullable Liar inTheLog, List<CoordinationLiar> inTheService) {
  /** Stands for all of {@link CoordinationLiar}. */
  private static final String ALL = "forges-everything";

  static Lies parse(List<String> names) {
    Liar inTheLog = null;
    List<CoordinationLiar> inTheService = new ArrayList<>();
    for (String name : names) {
      if (name.equals(ALL)) {
        inTheService.addAll(List.of(CoordinationLiar.values()));
      } else if (Names.all(CoordinationLiar.class).contains(name)) {
        inTheService.add(Names.constant(CoordinationLiar.class, name));
      } else if (inTheLog == null && Names.all(Liar.class).contains(name)) {
        inTheLog = Names.constant(Liar.class, name);
      } else {
        throw new BadInputException(
            "--liar takes one of %s, and any of %s, %s; not %s"
                .formatted(
                    String.join(", ", Names.all(Liar.class)),
                    String.join(", ", Names.all(CoordinationLiar.class)),
                    ALL,
                    name));
      }
    }
    return new Lies(inTheLog, inTheService.stream().distinct().toList());
  }
}

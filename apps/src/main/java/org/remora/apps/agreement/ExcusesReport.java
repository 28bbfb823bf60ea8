package org.remora.apps.agreement;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.function.Function;
import org.remora.checking.Excuses;
import org.remora.checking.Excuses.Kind;
import org.remora.checking.Excuses.Share;
import org.remora.memory.internal.Names;
import tools.jackson.core.JsonGenerator;

/** Reports the runs of the crash log that {@code remora check} has excused. */
final class ExcusesReport {
  private static final String ROW = "%-26s%18s%18s%18s%n";

  private ExcusesReport() {}

  /** Prints a table with the kinds that occurred. */
  static void print(Excuses excuses, PrintWriter out) {
    out.printf(ROW, "", "all", "with disks", "with a rollback");
    row("runs", excuses, share -> "%,d".formatted(share.runs()), out);
    row("excused", excuses, share -> part(share.excused(), share), out);
    for (Kind kind : excuses.all().kinds().keySet()) {
      row("  " + Names.of(kind), excuses, share -> part(share.excused(kind), share), out);
    }
  }

  private static void row(String name, Excuses of, Function<Share, String> cell, PrintWriter out) {
    out.printf(
        ROW, name, cell.apply(of.all()), cell.apply(of.withDisks()), cell.apply(of.withRollback()));
  }

  private static String part(long count, Share share) {
    return count == 0 ? "0" : "%,d (%.1f %%)".formatted(count, 100.0 * count / share.runs());
  }

  /** Writes the field {@code excuses}, with all kinds. */
  static void write(Excuses excuses, JsonGenerator json) throws IOException {
    json.writeObjectPropertyStart("excuses");
    write("all", excuses.all(), json);
    write("withDisks", excuses.withDisks(), json);
    write("withRollback", excuses.withRollback(), json);
    json.writeEndObject();
  }

  private static void write(String name, Share share, JsonGenerator json) throws IOException {
    json.writeObjectPropertyStart(name);
    json.writeNumberProperty("runs", share.runs());
    json.writeNumberProperty("excused", share.excused());
    json.writeObjectPropertyStart("kinds");
    for (Kind kind : Kind.values()) {
      json.writeNumberProperty(Names.of(kind), share.excused(kind));
    }
    json.writeEndObject();
    json.writeEndObject();
  }
}

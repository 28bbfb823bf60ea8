package org.remora.apps.agreement;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.sim.TraceEvent;
import org.remora.sim.diagram.RunPage;
import org.remora.sim.diagram.SpaceTimeDiagram;

/** Collects the events of a run for {@code --trace}, as a diagram or a page. */
final class Picture {
  private final int processes;
  private final int memories;
  private final ProcessSet liars;
  private final List<TraceEvent> events = new ArrayList<>();
  private final @Nullable RunPage page;

  Picture(Path file, int processes, int memories, ProcessSet liars) {
    this.processes = processes;
    this.memories = memories;
    this.liars = liars;
    page = file.toString().endsWith(".html") ? new RunPage(processes, memories, liars) : null;
  }

  /** Whether the end of a file's name asks for a picture. */
  static boolean isNamedBy(Path file) {
    return file.toString().endsWith(".svg") || file.toString().endsWith(".html");
  }

  Consumer<TraceEvent> trace() {
    return page == null ? events::add : page;
  }

  void defineEverywhere(Region region) {
    for (int memory = 1; page != null && memory <= memories; memory++) {
      page.define(memory, region);
    }
  }

  /** {@code violation} is empty for a correct run. */
  String text(String title, String violation) {
    return page == null
        ? SpaceTimeDiagram.fitted(title, processes, memories, liars, events)
        : page.html(title, violation);
  }
}

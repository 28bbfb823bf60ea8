package org.remora.apps.qualify;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.devices.BareWrite;
import org.remora.apps.devices.LocalCard;
import org.remora.apps.qualify.Meeting.StepException;
import org.remora.bench.Measurement;
import org.remora.verbs.CardProbe;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.Readiness;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** The steps of {@code remora qualify}. Every machine runs them, and builds the same report. */
final class Qualification {
  private final Site site;
  private final Settings settings;
  private final Meeting meeting;
  private final Consumer<String> progress;
  private final Report report;
  private final InetAddress card;

  /** The memory that this machine hosts for the current probe. */
  private @Nullable MemoryHost host;

  private interface Part {
    void run() throws IOException, InterruptedException, StepException;
  }

  private interface Starter {
    MemoryHost start(InetSocketAddress at) throws IOException;
  }

  Qualification(Site site, Settings settings, Meeting meeting, Consumer<String> progress) {
    this.site = site;
    this.settings = settings;
    this.meeting = meeting;
    this.progress = progress;
    report = new Report(settings);
    card = site.card(site.self);
  }

  /**
   * Runs all steps. A failed part is reported, and the next one runs.
   *
   * @throws BadInputException if a machine does not show up, has no card, or has other settings
   */
  Report run(Path directory) throws IOException, InterruptedException {
    String nonce = begin();
    try {
      for (int machine = 1; machine <= site.machines(); machine++) {
        cardOf(machine, directory);
      }
      for (String transport : List.of("rdma", "tcp")) {
        for (String log : List.of("crash", "byzantine")) {
          Path files = directory.resolve(log + "-" + transport);
          part(
              log + " log",
              transport,
              () ->
                  new LogTrial(site, settings, meeting, report, log, transport)
                      .run(() ->
                          site.trial(log.equals("byzantine"), transport, settings, nonce, files)));
        }
      }
    } catch (Meeting.AbsentException e) {
      report.fail("all machines stay to the end", "group", e);
    }
    return report;
  }

  private String begin() throws IOException, InterruptedException {
    progress.accept("waiting for the other machines");
    try {
      List<JsonNode> all = meeting.all(JsonNode.class, () -> Meeting.JSON.valueToTree(settings));
      for (int i = 1; i < all.size(); i++) {
        for (Map.Entry<String, JsonNode> first : all.get(0).properties()) {
          JsonNode other = all.get(i).path(first.getKey());
          if (!other.equals(first.getValue())) {
            throw new BadInputException(
                "all machines need the same options and group file, but '%s' is %s on machine 1 and %s on machine %d"
                    .formatted(first.getKey(), first.getValue(), other, i + 1));
          }
        }
      }
      report.machines.addAll(meeting.all(Report.Machine.class, this::describe));
      site.memoriesApart()
          .forEach(memory ->
              report.notes.add(
                  "the card of the memory at "
                      + memory
                      + " was not checked: no replica has its host"));
      return meeting.one(1, String.class, () -> UUID.randomUUID().toString());
    } catch (Meeting.AbsentException | StepException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private Report.Machine describe() throws IOException {
    LocalCard.require(card);
    Readiness readiness = Readiness.check();
    return new Report.Machine(
        site.self,
        card.getHostAddress(),
        System.getProperty("os.name") + " " + System.getProperty("os.version"),
        Runtime.version().toString(),
        Runtime.getRuntime().availableProcessors(),
        LocalCard.at(card),
        Stream.concat(readiness.problems().stream(), readiness.advice().stream())
            .map(problem -> problem.what() + " (" + problem.fix() + ")")
            .toList());
  }

  /** Checks one machine's card: alone, and as the target of each other machine. */
  private void cardOf(int to, Path directory) throws IOException, InterruptedException {
    int rounds = (int) Math.max(10, Math.min(1_000, 100 * settings.seconds()));
    part(
        "conformance",
        "machine " + to,
        () ->
            report.pass(
                "conformance",
                "machine " + to,
                meeting.one(to, Integer.class, () -> Suites.run(card, rounds))));
    for (int other = site.next(to); other != to; other = site.next(other)) {
      int from = other;
      part("probe", Report.pair(from, to), () -> probe(from, to));
      part("bare write", Report.pair(from, to), () -> bareWrite(from, to));
    }
    part(
        RestartCheck.PROPERTY,
        Report.pair(site.next(to), to),
        () -> restart(site.next(to), to, directory.resolve("restart")));
    for (int mib : settings.regionMib()) {
      part(
          "revocation of " + mib + " MiB",
          Report.pair(site.next(to), to),
          () -> revoke(site.next(to), to, mib));
    }
  }

  private void part(String name, String where, Part part) throws IOException, InterruptedException {
    progress.accept(name + ", " + where);
    LoggerFactory.getLogger(Qualification.class).info("{}, {}", name, where);
    try {
      part.run();
    } catch (StepException e) {
      report.fail(name, where, e);
    } finally {
      closeHost();
    }
  }

  private void closeHost() {
    if (host != null) {
      host.close();
      host = null;
    }
  }

  private InetSocketAddress serve(int machine, Starter starter)
      throws IOException, InterruptedException, StepException {
    int port =
        meeting.one(
            machine,
            Integer.class,
            () -> {
              host = starter.start(new InetSocketAddress(card, 0));
              return host.address().getPort();
            });
    return new InetSocketAddress(site.card(machine), port);
  }

  private void probe(int from, int to) throws IOException, InterruptedException, StepException {
    InetSocketAddress at = serve(to, CardProbe::serve);
    CardProbe.Check[] checks =
        meeting.one(
            from,
            CardProbe.Check[].class,
            () ->
                CardProbe.run(at, card, settings.nanos(), check -> {})
                    .toArray(CardProbe.Check[]::new));
    for (CardProbe.Check check : checks) {
      report.add(check, Report.pair(from, to));
    }
  }

  private void restart(int from, int to, Path journal)
      throws IOException, InterruptedException, StepException {
    RestartCheck check = new RestartCheck(card, settings.waitSeconds());
    InetSocketAddress first = serve(to, at -> RestartCheck.serve(at, journal));
    meeting.one(from, Integer.class, () -> check.write(first));
    closeHost();
    InetSocketAddress second = serve(to, at -> RestartCheck.serve(at, journal));
    report.add(
        meeting.one(from, CardProbe.Check.class, () -> check.read(second)), Report.pair(from, to));
  }

  private void revoke(int from, int to, int mib)
      throws IOException, InterruptedException, StepException {
    InetSocketAddress at = serve(to, own -> CardProbe.serve(own, mib << 20));
    CardProbe.Revoked revoked =
        meeting.one(
            from,
            CardProbe.Revoked.class,
            () -> CardProbe.revoke(at, card, mib << 20, settings.nanos()));
    report.add(revoked.check(), Report.pair(from, to) + ", " + mib + " MiB");
    report.time(
        "revocation of " + mib + " MiB", "rdma", Report.pair(from, to), revoked.medianMicros());
  }

  private void bareWrite(int from, int to) throws IOException, InterruptedException, StepException {
    try (BareWrite end = new BareWrite()) {
      int port = meeting.one(to, Integer.class, () -> end.listen(card));
      meeting.all(() -> {
        if (site.self == to) {
          end.accept();
        } else if (site.self == from) {
          end.connect(card, new InetSocketAddress(site.card(to), port));
        }
      });
      report.time(
          Report.BARE_WRITE,
          "rdma",
          Report.pair(from, to),
          meeting.one(
              from, Measurement.class, () -> settings.client(end, 1).measure(settings.nanos())));
    }
  }
}

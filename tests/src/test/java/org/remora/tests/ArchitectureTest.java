package org.remora.tests;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.JavaModifier.SYNCHRONIZED;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.GeneralCodingRules.NO_CLASSES_SHOULD_ACCESS_STANDARD_STREAMS;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceRule;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;

/**
 * Checks the architecture: which module may use which others, that packages are free of cycles, and
 * that algorithms have no threads, clocks or random numbers of their own. It does not see {@code
 * synchronized} blocks.
 */
@Integration
class ArchitectureTest {

  /** The modules, and which others each may use. */
  enum Room {
    MEMORY("memory-model"),
    RUNTIME("runtime", "memory"),
    LOG("log", "memory"),
    CRASH("consensus-crash", "memory", "log"),
    BYZANTINE("consensus-byzantine", "memory", "crash"),
    TOPOLOGY("topology"),
    SIM("sim-backend", "memory"),
    SOCKET("socket-backend", "memory"),
    VERBS("verbs-backend", "memory"),
    TESTING("testing-kit", "memory", "sim"),
    CHECKING("checking", "memory", "crash", "byzantine", "sim", "testing"),
    MIGRATE("migrate"),
    GROUP("group", "memory", "crash", "byzantine", "socket", "verbs", "topology", "sim", "migrate"),
    BENCH("bench/harness"),
    SUBJECTS(
        "bench/subjects", "memory", "crash", "byzantine", "socket", "group", "bench", "checking"),
    ADMIN("services/admin", "memory", "crash", "byzantine", "socket", "group"),
    CAMPAIGN(
        "campaign", "memory", "crash", "byzantine", "sim", "socket", "group", "admin", "checking"),
    STORE("services/store", "memory", "crash", "byzantine", "socket", "group", "admin"),
    COORDINATION("services/coordination", "memory", "crash", "socket", "group"),
    ORDERING("services/ordering", "memory", "crash", "byzantine", "socket", "group", "admin"),
    APPS(
        "apps",
        "memory",
        "crash",
        "byzantine",
        "topology",
        "sim",
        "socket",
        "verbs",
        "testing",
        "checking",
        "bench",
        "subjects",
        "group",
        "admin",
        "store",
        "coordination",
        "tests"),
    TESTS(
        "tests",
        "memory",
        "crash",
        "byzantine",
        "topology",
        "sim",
        "socket",
        "verbs",
        "testing",
        "checking",
        "group",
        "admin",
        "store");

    private final Path sources;

    @SuppressWarnings("ImmutableEnumChecker") // It comes from Stream.toList.
    private final List<String> mayUse;

    Room(String folder, String... mayUse) {
      this.sources = Path.of("..", folder, "src", "main", "java");
      this.mayUse = Stream.of(mayUse).flatMap(Room::withCompanion).toList();
    }

    /**
     * The runtime comes with the abstract machine, and the interface of logs with the crash log.
     */
    private static Stream<String> withCompanion(String room) {
      return switch (room) {
        case "memory" -> Stream.of(room, "runtime");
        case "crash" -> Stream.of(room, "log");
        default -> Stream.of(room);
      };
    }

    /** The name of the module, and of its top package. The runtime's packages are in MEMORY's. */
    String root() {
      return "org.remora." + name().toLowerCase(Locale.ROOT);
    }

    String packages() {
      return root() + "..";
    }

    /** The classes of this module. */
    DescribedPredicate<JavaClass> classes() {
      return DescribedPredicate.describe("belong to " + this, this::holds);
    }

    private boolean holds(JavaClass type) {
      String name = type.getPackageName();
      return RUNTIME_PACKAGES.contains(name)
          ? this == RUNTIME
          : (name + ".").startsWith(root() + ".");
    }

    /** The classes of any of these modules. */
    static DescribedPredicate<JavaClass> classesOf(List<Room> rooms) {
      return DescribedPredicate.describe(
          "belong to " + rooms, type -> rooms.stream().anyMatch(room -> room.holds(type)));
    }

    /** Whether applications run with this module. The others are programs and tests. */
    boolean isLibrary() {
      return !EnumSet.of(BENCH, SUBJECTS, CAMPAIGN, APPS, TESTS).contains(this);
    }

    /** Whether anything lives here yet. */
    boolean inhabited() {
      return Files.isDirectory(sources)
          && javaFiles(sources).stream().anyMatch(file -> !file.toString().endsWith("-info.java"));
    }

    static List<Room> inhabitedRooms() {
      return Arrays.stream(values()).filter(Room::inhabited).toList();
    }
  }

  private static final List<String> RUNTIME_PACKAGES =
      javaFiles(Room.RUNTIME.sources).stream()
          .map(file -> Room.RUNTIME.sources.relativize(file.getParent()).toString())
          .map(folder -> folder.replace(File.separatorChar, '.'))
          .distinct()
          .toList();

  private static final JavaClasses HOUSE =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("org/remora/tests/support/"))
          .importPackages("org.remora");

  private static final JavaClasses VIOLATIONS =
      new ClassFileImporter()
          .importPackages(
              Arrays.stream(Room.values()).map(room -> room.root() + ".violation").toList());

  /**
   * The packages whose public types force a cycle: the package uses its unexported subpackages, and
   * those use its public settings or interfaces. The compiler hides its other types from them.
   */
  private static final List<String> FACADES =
      List.of(
          "org.remora.admin",
          "org.remora.byzantine",
          "org.remora.checking",
          "org.remora.coordination",
          "org.remora.crash",
          "org.remora.crash.log",
          "org.remora.group",
          "org.remora.memory",
          "org.remora.ordering",
          "org.remora.sim",
          "org.remora.socket",
          "org.remora.store",
          "org.remora.testing",
          "org.remora.topology");

  /** The campaign runs on the class path, and reads the files and states of members with these. */
  private static final List<String> OPEN_TO_CAMPAIGN =
      List.of(
          "org.remora.admin.signed",
          "org.remora.byzantine.log.disk",
          "org.remora.group.config",
          "org.remora.group.member",
          "org.remora.group.service",
          "org.remora.group.spi",
          "org.remora.log.internal",
          "org.remora.memory.internal",
          "org.remora.memory.parts",
          "org.remora.memory.platform",
          "org.remora.memory.release",
          "org.remora.socket.journal");

  private static final Pattern EXPORT =
      Pattern.compile("^ *exports\\s+([\\w.]+)(?:\\s+to\\s+([^;]+))?;", Pattern.MULTILINE);

  /** By exported package, the modules that may use it; an empty list stands for all. */
  private static final Map<String, List<String>> EXPORTS = exports();

  private static final DescribedPredicate<JavaClass> ALGORITHM =
      resideInAnyPackage(Room.LOG.packages(), Room.CRASH.packages(), Room.BYZANTINE.packages())
          // Keys lie in files and come from chance; no algorithm touches them but through a Signer.
          .and(DescribedPredicate.not(resideInAPackage("org.remora.byzantine.keys")));

  static ArchRule arrows(Room room) {
    List<Room> allowed =
        Arrays.stream(Room.values())
            .filter(other ->
                other == room || room.mayUse.contains(other.name().toLowerCase(Locale.ROOT)))
            .toList();
    // A rule that finds no class to check fails: an inhabited room that is not on the class path is
    // noticed.
    return noClasses()
        .that(room.classes())
        .should()
        .dependOnClassesThat(
            resideInAPackage("org.remora..").and(DescribedPredicate.not(Room.classesOf(allowed))))
        .as(room + " uses nothing of ours but " + room.mayUse);
  }

  private static Map<String, List<String>> exports() {
    Map<String, List<String>> exports = new TreeMap<>();
    for (Room room : Room.values()) {
      if (hasDescriptor(room.sources)) {
        Matcher export = EXPORT.matcher(read(room.sources.resolve("module-info.java")));
        while (export.find()) {
          String to = export.group(2);
          exports.put(export.group(1), to == null ? List.of() : List.of(to.split(",\\s*", -1)));
        }
      }
    }
    return exports;
  }

  /** The class path ignores module descriptors, and the command runs on it. */
  static ArchRule onlyExportsAreUsed(Room room) {
    List<Room> withDescriptor =
        Arrays.stream(Room.values())
            .filter(other -> other != room && hasDescriptor(other.sources))
            .toList();
    DescribedPredicate<JavaClass> hidden =
        DescribedPredicate.describe(
            "are not exported to " + room.root(),
            type -> {
              if (room == Room.CAMPAIGN && OPEN_TO_CAMPAIGN.contains(type.getPackageName())) {
                return false;
              }
              List<String> to = EXPORTS.get(type.getPackageName());
              return to == null || !(to.isEmpty() || to.contains(room.root()));
            });
    return noClasses()
        .that(room.classes())
        .should()
        .dependOnClassesThat(hidden.and(Room.classesOf(withDescriptor)));
  }

  /** No cycle of packages, apart from the uses of its own parts by each of these facades. */
  static ArchRule noCycles(List<String> facades) {
    SliceRule rule = slices().matching("org.remora.(**)").should().beFreeOfCycles();
    for (String facade : facades) {
      rule =
          rule.ignoreDependency(
              resideInAPackage(facade),
              DescribedPredicate.describe(
                  "a part of " + facade, type -> isPart(type.getPackageName(), facade)));
    }
    return rule;
  }

  /** Whether a package is below another, and neither it nor one between them is public API. */
  private static boolean isPart(String name, String facade) {
    return name.equals(facade)
        || (name.startsWith(facade + ".")
            && !List.of().equals(EXPORTS.get(name))
            && isPart(name.substring(0, name.lastIndexOf('.')), facade));
  }

  private static boolean hasDescriptor(Path sources) {
    return Files.exists(sources.resolve("module-info.java"));
  }

  private static List<Path> javaFiles(Path sources) {
    try (Stream<Path> files = Files.walk(sources)) {
      return files.filter(file -> file.toString().endsWith(".java")).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Types that bring a thread, a lock, a clock, chance or the outside world. */
  private static final DescribedPredicate<JavaClass> IMPURE_TYPE =
      resideInAnyPackage(
              "java.io..",
              "java.net..",
              "java.nio.channels..",
              "java.nio.file..",
              "java.util.concurrent..",
              "java.util.random..")
          // A decision may be promised; which of a promise's methods are impure stands below.
          .and(
              DescribedPredicate.not(
                  nameMatching("java\\.util\\.concurrent\\.(Complet|Cancellation).*")))
          .or(
              DescribedPredicate.describe(
                  "threads, timers, processes or generators of random numbers",
                  type ->
                      Set.of(
                              "java.lang.Thread",
                              "java.lang.ThreadLocal",
                              "java.lang.Process",
                              "java.lang.ProcessBuilder",
                              "java.lang.Runtime",
                              "java.util.Timer",
                              "java.util.TimerTask",
                              "java.util.Random",
                              "java.util.SplittableRandom",
                              "java.security.SecureRandom")
                          .contains(type.getName())));

  private static final DescribedPredicate<JavaAccess<?>> IMPURE_ACCESS =
      DescribedPredicate.describe(
          "a clock, chance, a monitor or another thread",
          access -> {
            AccessTarget target = access.getTarget();
            String owner = target.getOwner().getName();
            String name = target.getName();
            return switch (name) {
              case "nanoTime", "currentTimeMillis", "identityHashCode" ->
                  owner.equals("java.lang.System");
              case "random" ->
                  owner.equals("java.lang.Math") || owner.equals("java.lang.StrictMath");
              case "randomUUID" -> owner.equals("java.util.UUID");
              case "shuffle" ->
                  target.getFullName().equals("java.util.Collections.shuffle(java.util.List)");
              // Whatever the receiver: Object's own are final.
              case "wait", "notify", "notifyAll" ->
                  target.getFullName().matches(".*\\((long(, int)?)?\\)");
              case "parallel", "parallelStream" -> owner.startsWith("java.util.");
              case "now" -> owner.startsWith("java.time.");
              case "get", "orTimeout", "completeOnTimeout", "delayedExecutor" ->
                  owner.equals("java.util.concurrent.CompletableFuture");
              default ->
                  (owner.equals("java.time.Clock")
                          && (name.startsWith("system") || name.startsWith("tick")))
                      || (owner.startsWith("java.util.concurrent.Complet")
                          && name.endsWith("Async"));
            };
          });

  private static final ArchRule PURITY =
      noClasses()
          .that(ALGORITHM)
          .should()
          .dependOnClassesThat(IMPURE_TYPE)
          .orShould()
          .accessTargetWhere(IMPURE_ACCESS)
          .as("an algorithm holds no thread, lock, clock, chance or outside world");

  private static final ArchRule NO_MONITOR =
      noMethods().that().areDeclaredInClassesThat(ALGORITHM).should().haveModifier(SYNCHRONIZED);

  private static final DescribedPredicate<JavaAccess<?>> SALTED =
      DescribedPredicate.describe(
          "Set.of, Map.of and their like, whose order differs from one start of a JVM to the next",
          access -> {
            String owner = access.getTargetOwner().getName();
            String name = access.getTarget().getName();
            return switch (name) {
              case "of", "copyOf", "ofEntries" ->
                  owner.equals("java.util.Set") || owner.equals("java.util.Map");
              case "toUnmodifiableSet", "toUnmodifiableMap" ->
                  owner.equals("java.util.stream.Collectors");
              default -> false;
            };
          });

  private static final ArchRule REPEATABLE =
      noClasses()
          .that(
              ALGORITHM.or(
                  resideInAnyPackage(
                      Room.SIM.packages(), Room.TESTING.packages(), Room.CHECKING.packages())))
          .should()
          .accessTargetWhere(SALTED)
          .as("the same seed gives the same trace");

  private static final ArchRule NO_LOGGING =
      noClasses().should().dependOnClassesThat().resideInAPackage("java.util.logging");

  private static final DescribedPredicate<JavaClass> SILENT =
      resideOutsideOfPackages(
          Room.APPS.packages(), Room.BENCH.packages(), Room.SUBJECTS.packages());

  @ParameterizedTest
  @MethodSource("org.remora.tests.ArchitectureTest$Room#inhabitedRooms")
  void aRoomUsesOnlyWhatItsArrowsAllow(Room room) {
    arrows(room).check(HOUSE);
  }

  @Test
  void everyClassLivesInARoom() {
    String[] rooms = Arrays.stream(Room.values()).map(Room::packages).toArray(String[]::new);
    classes().should().resideInAnyPackage(rooms).check(HOUSE);
    assertThat(Room.inhabitedRooms()).contains(Room.MEMORY, Room.APPS);
  }

  @Test
  void anAlgorithmIsPure() {
    boolean algorithms = Room.CRASH.inhabited() || Room.BYZANTINE.inhabited();
    PURITY.allowEmptyShould(!algorithms).check(HOUSE);
    NO_MONITOR.allowEmptyShould(!algorithms).check(HOUSE);
  }

  @Test
  void theSameSeedGivesTheSameTrace() {
    REPEATABLE.check(HOUSE);
  }

  @Test
  void onlyAppsPrint() {
    NO_CLASSES_SHOULD_ACCESS_STANDARD_STREAMS.check(HOUSE.that(SILENT));
    NO_LOGGING.check(HOUSE.that(SILENT));
  }

  @Test
  void packagesHaveNoCycles() {
    noCycles(FACADES).check(HOUSE);
  }

  @ParameterizedTest
  @EnumSource(Room.class)
  void aRoomUsesOnlyWhatOthersExport(Room room) {
    onlyExportsAreUsed(room).check(HOUSE);
  }

  @Test
  void everyLibraryHasAModuleDescriptor() {
    assertThat(Room.values())
        .filteredOn(room -> room.isLibrary() && !hasDescriptor(room.sources))
        .isEmpty();
  }

  @Test
  void thePartsOfTheLogKnowTheirReplicaOnlyByInterfaces() {
    noClasses()
        .that()
        .haveNameNotMatching(".*[.](LogCore|Replica|ReplicatedLog|WarmUp|Invariants)([$].*)?")
        .should()
        .dependOnClassesThat()
        .haveSimpleName("LogCore")
        .check(HOUSE);
  }

  @Test
  void theCommandGoesThroughGroup() {
    noClasses()
        .that()
        .resideInAPackage(Room.APPS.packages())
        .should()
        .dependOnClassesThat()
        .haveNameMatching("org.remora.group.config.(GroupFile|Starts)")
        .check(HOUSE);
  }

  /** The arrows rule out their classes, but not their names. */
  @Test
  void groupKnowsNoServiceAboveIt() {
    Pattern service =
        Pattern.compile(
            "(?i)\"(ordering|coordination)\"|remora\\.(ordering|coordination)\\.|OrderingModule");
    assertThat(javaFiles(Room.GROUP.sources)).noneMatch(file -> service.matcher(read(file)).find());
  }

  /** The admin port needs to know who asks, and when certificates end, but no transport. */
  @Test
  void adminUsesOnlyTheCredentialsOfSockets() {
    noClasses()
        .that()
        .resideInAPackage(Room.ADMIN.packages())
        .should()
        .dependOnClassesThat()
        .haveNameMatching("org.remora.socket.(?!ClientIdentity|TlsSecurity.Validity).*")
        .check(HOUSE);
  }

  /** The Byzantine module is optional for users of the host and the admin port. */
  @Test
  void onlyTheSignedPartsOfAdminUseTheByzantineLog() {
    noClasses()
        .that()
        .resideInAPackage(Room.ADMIN.root())
        .and()
        .haveNameNotMatching(".*SignedClient.*")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(Room.BYZANTINE.packages())
        .check(HOUSE);
  }

  // From here on: the rules bite.

  @ParameterizedTest
  @EnumSource(
      value = Room.class,
      names = {"CRASH", "TOPOLOGY", "SOCKET"})
  void aWrongArrowIsFound(Room room) {
    assertThat(violations(arrows(room))).hasSize(1).allMatch(found -> found.contains("WrongArrow"));
  }

  @Test
  void aCycleIsFoundUnlessAFacadeForcesIt() {
    String parent = "org.remora.sim.violation";
    assertThat(violations(noCycles(List.of()))).anyMatch(found -> found.contains("Facade"));
    // The cycle between the two parts remains.
    assertThat(violations(noCycles(List.of(parent))))
        .singleElement()
        .asString()
        .contains("Left", "Right")
        .doesNotContain("Facade");
    assertThat(isPart("org.remora.sim.explore.table", "org.remora.sim")).isFalse();
  }

  @Test
  void theUseOfAHiddenPackageIsFound() {
    assertThat(violations(onlyExportsAreUsed(Room.TESTING)))
        .hasSize(2)
        .allMatch(found -> found.contains("Trespasser.use"));
  }

  @Test
  void aMissingDescriptorIsFound() {
    assertThat(hasDescriptor(Room.APPS.sources)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "thread",
        "sleep",
        "lock",
        "executor",
        "nanoTime",
        "nanoTimeByReference",
        "currentTime",
        "random",
        "randomByReference",
        "threadLocalRandom",
        "mathRandom",
        "clock",
        "now",
        "uuid",
        "shuffle",
        "file",
        "channel",
        "socket",
        "monitor",
        "parallel",
        "async",
        "await"
      })
  void anImpureMethodIsFound(String method) {
    assertThat(violations(PURITY)).anyMatch(found -> found.contains("Impure." + method + "("));
  }

  @Test
  void whatIsPureIsNotFound() {
    assertThat(violations(PURITY)).noneMatch(found -> found.contains("Impure.pure"));
    assertThat(violations(NO_MONITOR)).hasSize(1);
  }

  @Test
  void saltedOrderIsFound() {
    assertThat(violations(REPEATABLE))
        .hasSize(1)
        .allMatch(found -> found.contains("Impure.salted"));
  }

  @Test
  void printingIsFound() {
    assertThat(violations(NO_CLASSES_SHOULD_ACCESS_STANDARD_STREAMS)).isNotEmpty();
    assertThat(violations(NO_LOGGING)).isNotEmpty();
  }

  private static List<String> violations(ArchRule rule) {
    return new ArrayList<>(rule.evaluate(VIOLATIONS.that(SILENT)).getFailureReport().getDetails());
  }
}

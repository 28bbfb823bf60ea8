/**
 * Property-based testing of algorithms in the simulator. A module that uses the kit with JUnit or
 * jqwik requires them itself; the rest of the kit runs without them.
 */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.testing {
  requires transitive org.remora.memory;
  requires transitive org.remora.sim;
  requires static transitive org.jspecify;
  requires static tools.jackson.core; // this and the next are copied into the jar
  requires static tools.jackson.dataformat.cbor;
  requires static net.jqwik.api;
  requires static org.junit.jupiter.api;

  exports org.remora.testing;
  exports org.remora.testing.host;
  exports org.remora.testing.run to
      org.remora.checking;

  opens org.remora.testing to
      org.junit.platform.commons; // it creates the extension of a TrialTest
}

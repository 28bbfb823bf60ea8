/** Graphs, expansion certificates, exact tolerance, adversary search and the planner. */
@SuppressWarnings("module") // the command is compiled later
module org.remora.topology {
  requires static transitive org.jspecify;
  requires transitive tools.jackson.core;
  requires transitive org.jgrapht.core;
  requires org.jgrapht.io;
  requires org.snakeyaml.engine;
  requires java.xml;

  exports org.remora.topology;
  exports org.remora.topology.io to
      org.remora.apps;
  exports org.remora.topology.network to
      org.remora.apps;
  exports org.remora.topology.picture to
      org.remora.apps;
}

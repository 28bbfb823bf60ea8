/** Turns the files of earlier releases into today's. Only Remora's own modules use it. */
@SuppressWarnings("module") // the group is compiled later
module org.remora.migrate {
  requires static transitive org.jspecify;
  requires transitive org.snakeyaml.engine;

  exports org.remora.migrate to
      org.remora.group;
}

package org.remora.bench;

/**
 * The requests of one measurement.
 *
 * @param operation their kind
 * @param outstanding how many are outstanding; with a rate, how many may be
 * @param bytes the size of one command
 * @param rate how many are due each second; 0 to send one whenever another completes
 */
public record Step(Operation operation, int outstanding, int bytes, int rate) {
  /** A word for a worker's arguments and output. */
  String word() {
    return operation + ":" + outstanding + ":" + bytes + ":" + rate;
  }

  static Step parse(String word) {
    String[] parts = word.split(":", -1);
    return new Step(
        Operation.valueOf(parts[0]),
        Integer.parseInt(parts[1]),
        Integer.parseInt(parts[2]),
        Integer.parseInt(parts[3]));
  }
}

package com.example.bank;

/** A typed refusal: the sender's future fails with this exception and its field. */
class NoFunds extends RuntimeException {
  final long missing;

  NoFunds(String message, long missing) {
    super(message);
    this.missing = missing;
  }
  static void check(String name, long amount, long available) {
    long missing = amount - available;
    if (missing > 0) throw new NoFunds(name + " lacks " + missing, missing);
  }
}

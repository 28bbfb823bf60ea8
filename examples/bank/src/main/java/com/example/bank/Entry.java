package com.example.bank;

import java.time.Instant;
import java.util.UUID;

/** A line of the ledger, in all versions. */
record Entry(String kind, String reference, UUID id, String account, int amount, Instant time) {}

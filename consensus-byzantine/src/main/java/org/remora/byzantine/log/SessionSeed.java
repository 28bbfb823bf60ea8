package org.remora.byzantine.log;

/**
 * Lets a client or learner number its sessions by itself. It learns the highest number so far from
 * f + 1 replicas, and adds a random step of 30 bits. So only two processes that open a session at
 * the same time can get the same number, with a chance of one in a billion.
 *
 * @param random a random number, generated anew for each client object
 * @param millis the time of day. It only decides which of two running learners with one key stops
 */
public record SessionSeed(long random, long millis) {}

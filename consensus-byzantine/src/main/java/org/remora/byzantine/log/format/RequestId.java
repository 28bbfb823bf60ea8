package org.remora.byzantine.log.format;

/**
 * Identifies a request by its sender, session and number. Of all requests with the same three
 * values, at most one takes effect.
 *
 * @param sender the replica or client
 * @param session the session of a client; 0 for a replica, which has no sessions. A restarted
 *     replica may reuse a request number. The old and the new request then count as one, and at
 *     most one of them takes effect. If the old one does, the replica submits the new command again
 *     under another number
 * @param number the request's number in that session, from 1
 */
public record RequestId(int sender, long session, long number) {

  /** The id at a place of a {@link Batch} of {@code count} operations, which ends with this one. */
  public RequestId at(int place, int count) {
    return new RequestId(sender, session, number - (count - 1 - place));
  }

  /** The id of a request. Only a client's run counts as a session. */
  public static RequestId of(Request request, Config config) {
    long session = request.client() > config.processes() ? request.run() : 0;
    return new RequestId(request.client(), session, request.number());
  }
}

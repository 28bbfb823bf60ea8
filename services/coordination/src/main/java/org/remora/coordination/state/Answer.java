package org.remora.coordination.state;

import org.remora.memory.Value;

/**
 * The result of applying one request ({@link Command}) to the coordination service's replicated
 * state.
 *
 * @param error one of {@code Errors}
 * @param zxid the id of the transaction that the request committed; if the request committed
 *     nothing, the id of the latest earlier transaction
 * @param body the reply record for the client; empty if there was an error
 */
public record Answer(int error, long zxid, Value body) {}

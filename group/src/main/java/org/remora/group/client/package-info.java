/**
 * Runs the typed client, and serves it at the members.
 *
 * <p>{@link org.remora.group.client.Dispatcher} queues a client's requests, and passes them to the
 * {@link org.remora.group.client.Session} of its log. They travel as {@link
 * org.remora.group.client.Calls} to each member's {@link org.remora.group.client.Reception}. {@link
 * org.remora.group.client.Feed} delivers events, at a client or at a member.
 */
@NullMarked
package org.remora.group.client;

import org.jspecify.annotations.NullMarked;

/**
 * The key-value store that {@code remora replica} serves, as an example of a service on a
 * replicated log. It is meant to be copied. Take these files, as far as you need them:
 *
 * <ol>
 *   <li>The state machine, in the package {@code machine}: {@code KeyValueStore}, with its commands
 *       {@code StoreCommand} and {@code RestoreCommand}, and the query {@code KeyListing} for a
 *       {@link org.remora.store.KeyPage}. Replace them for a service of your own.
 *   <li>The HTTP server of a replica: {@link org.remora.store.StoreServer}, {@code KeyRoutes} and
 *       {@code PrefixRoute}. They add the routes for keys to the {@link
 *       org.remora.admin.AdminServer}.
 *   <li>The client: {@link org.remora.store.StoreClient}, on top of {@link
 *       org.remora.admin.AdminClient}.
 * </ol>
 *
 * <p>Nothing here uses the other two subpackages. Copy {@code backup} only to restore a store from
 * a backup, and {@code byzantine} only to run it on the Byzantine log.
 *
 * <p>A replica of the store in a program of your own:
 *
 * <pre>{@code
 * Member member = Group.read(file).member(1).start(StoreServer.machine());
 * StoreServer server = StoreServer.start(member);
 * }</pre>
 */
@NullMarked
package org.remora.store;

import org.jspecify.annotations.NullMarked;

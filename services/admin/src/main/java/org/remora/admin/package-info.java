/**
 * The admin port that every service has, on either log: health, metrics, status, members, resize,
 * backup and recovery after losses, over HTTP.
 *
 * <p>With this artifact on its class path, a member opens the port by itself if its group has admin
 * addresses. A service with routes of its own runs in a {@link org.remora.admin.ServiceHost}.
 *
 * <ul>
 *   <li>{@link org.remora.admin.AdminServer} serves the port, and {@link
 *       org.remora.admin.AdminClient} calls it. {@link org.remora.admin.Access} says how the two
 *       authenticate each other.
 *   <li>A service adds a {@link org.remora.admin.Route} for each path of its own.
 *   <li>{@link org.remora.admin.HttpPort} is the server below, with its limits and time-outs.
 * </ul>
 */
@NullMarked
package org.remora.admin;

import org.jspecify.annotations.NullMarked;

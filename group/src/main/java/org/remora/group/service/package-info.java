/**
 * Runs a typed service on either log. {@link org.remora.group.service.ServiceMachine} is the
 * replicated part: the application's state, and beside it the version, the agreed time and the
 * timers. {@link org.remora.group.service.ServiceDriver} is each member's own part: it votes and
 * reports its clock through the log.
 */
@NullMarked
package org.remora.group.service;

import org.jspecify.annotations.NullMarked;

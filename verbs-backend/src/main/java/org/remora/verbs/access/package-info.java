/**
 * The parts of an access to a region that know nothing of the protocol between process and host:
 * the transfers of a read, buffers, and registrations. Internal.
 */
@NullMarked
package org.remora.verbs.access;

import org.jspecify.annotations.NullMarked;

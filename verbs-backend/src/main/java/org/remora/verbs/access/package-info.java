/**
 * The parts of an access to a card that know nothing of the protocol between process and host: the
 * transfers of a read, buffers, registrations, and spinning. Internal.
 */
@NullMarked
package org.remora.verbs.access;

import org.jspecify.annotations.NullMarked;

/**
 * Signs and reads the requests and stores of a Byzantine log from outside a replica, for the group
 * and the admin port.
 */
@NullMarked
package org.remora.byzantine.log.tools;

import org.jspecify.annotations.NullMarked;

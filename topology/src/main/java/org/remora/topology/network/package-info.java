/**
 * Plans for a physical network: its hosts and switches, the ports that each link uses, and the
 * outages that consensus survives.
 */
@NullMarked
package org.remora.topology.network;

import org.jspecify.annotations.NullMarked;

/** The {@code remora qualify} command: checks and measures the RDMA cards of a group's machines. */
@NullMarked
package org.remora.apps.qualify;

import org.jspecify.annotations.NullMarked;

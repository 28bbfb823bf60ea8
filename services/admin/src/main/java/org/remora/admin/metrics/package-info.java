/** The page of metrics that replicas, learners and memories serve. */
@NullMarked
package org.remora.admin.metrics;

import org.jspecify.annotations.NullMarked;

/**
 * Runs the nodes of a sparse cluster, which make a sequence of decisions by Hybrid Ben-Or. Start
 * with {@link org.remora.group.sparse.SparseCluster}. {@link org.remora.group.sparse.Deployment}
 * reads one from a plan, and needs the artifact {@code remora-topology}. RDMA needs {@code
 * remora-verbs-backend}.
 */
@NullMarked
package org.remora.group.sparse;

import org.jspecify.annotations.NullMarked;

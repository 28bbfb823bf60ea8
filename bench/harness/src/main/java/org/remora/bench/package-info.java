/**
 * Measures replicated logs under the same load. Each runs as a whole cluster with its client, in
 * its own JVM. Floors show the lower bounds of the machine for comparison.
 */
@org.jspecify.annotations.NullMarked
package org.remora.bench;

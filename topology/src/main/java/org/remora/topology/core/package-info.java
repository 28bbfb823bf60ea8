/**
 * The data types that the other subpackages share. {@code Adjacency} is a graph as arrays, and is
 * built from an {@code EdgeList}. {@code SeedStream} supplies all random numbers, repeatably.
 */
@NullMarked
package org.remora.topology.core;

import org.jspecify.annotations.NullMarked;

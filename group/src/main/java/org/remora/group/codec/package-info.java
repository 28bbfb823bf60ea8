/**
 * Encodes the commands, results and states of a typed service as CBOR. Jackson maps records,
 * classes, arrays and numbers. The classes here add what replication needs: equal bytes at all
 * replicas, and a decoded state that behaves as the original. Start at {@link
 * org.remora.group.codec.Codec}.
 *
 * <p>For equal bytes, fields are sorted by name, and hash tables by their keys. Other collections
 * keep their order, so a {@code LinkedHashMap} needs no sorting. Keys with equal fields are sorted
 * by the references to and from them ({@code Ranking}).
 */
@NullMarked
package org.remora.group.codec;

import org.jspecify.annotations.NullMarked;

/**
 * The surroundings that every part of a replica may use: its epoch ({@code Status}), its links
 * ({@code Peers}) and its keys ({@code Proofs}). Start at {@code Context}.
 */
@NullMarked
package org.remora.byzantine.log.context;

import org.jspecify.annotations.NullMarked;

package org.remora.group.codec;

import java.util.function.UnaryOperator;

/** How the values of a further type are encoded: as values of an allowed type. */
public record Conversion(
    Class<?> encoded, UnaryOperator<Object> encode, UnaryOperator<Object> decode) {}

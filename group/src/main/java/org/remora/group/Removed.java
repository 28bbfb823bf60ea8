package org.remora.group;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks what the program's newest {@linkplain Service#version version} removes: a command, a query,
 * a field of the state or of a request, an enum constant, or a subtype. It works as before until
 * the switch, and the migration can still read it. Afterwards a field is no longer stored, and a
 * request that uses any of these is refused. A later program can then delete it, without a further
 * version.
 *
 * <p>Events, refusals and the fields of results cannot be removed, because an older client would
 * read a missing field as null or 0.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.FIELD})
public @interface Removed {}

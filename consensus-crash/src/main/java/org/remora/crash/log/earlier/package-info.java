/**
 * The code that serves only replicas of earlier releases. Release 0.1 sends and takes a snapshot as
 * one value: {@code LegacySource} serves it, and {@code LegacyDownload} receives it.
 */
@NullMarked
package org.remora.crash.log.earlier;

import org.jspecify.annotations.NullMarked;

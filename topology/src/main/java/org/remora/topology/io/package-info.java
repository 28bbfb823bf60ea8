/**
 * Parsers and writers of graph files, one class {@code …Graph} for each format. Start at {@code
 * CablingBuilder}, which every parser fills. {@code Table} and {@code CableColumns} make sense of
 * spreadsheets; {@code HostFinder} tells hosts from switches.
 */
@NullMarked
package org.remora.topology.io;

import org.jspecify.annotations.NullMarked;

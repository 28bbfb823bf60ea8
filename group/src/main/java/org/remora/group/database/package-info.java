/**
 * Runs a service whose state is in the application's database, on either log. {@link
 * org.remora.group.database.DatabaseMachine} has the argument.
 */
@NullMarked
package org.remora.group.database;

import org.jspecify.annotations.NullMarked;

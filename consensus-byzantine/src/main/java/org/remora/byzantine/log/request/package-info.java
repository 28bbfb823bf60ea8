/**
 * Requests from their arrival to their answer: {@code RequestPool} for those that are ordered in
 * the log, {@code Reads} for questions, {@code Clients} for the checks of what clients send. Start
 * at {@code RequestPool}.
 */
@NullMarked
package org.remora.byzantine.log.request;

import org.jspecify.annotations.NullMarked;

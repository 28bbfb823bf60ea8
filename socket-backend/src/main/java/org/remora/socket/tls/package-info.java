/**
 * The certificates of one end of TLS connections. Start with {@code CredentialWatch}, which keeps
 * the current {@code Credentials} and replaces them when their {@code CredentialFiles} change.
 * {@code PeerTrust} checks the certificate of the other end. A {@code Pipe} carries the bytes of
 * one socket, and a {@code TlsPipe} encrypts them.
 */
@NullMarked
package org.remora.socket.tls;

import org.jspecify.annotations.NullMarked;

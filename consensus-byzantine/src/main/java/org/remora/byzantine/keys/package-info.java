/**
 * Keys and signatures: Ed25519 behind {@link org.remora.memory.Signer}.
 *
 * <p>{@link org.remora.byzantine.keys.KeyFiles} saves and loads keys as PEM files. {@link
 * org.remora.byzantine.keys.Membership} maps processes to public keys. {@link
 * org.remora.byzantine.keys.Ed25519Signer} signs for one process and verifies the signatures of
 * all. The algorithms use only the signer.
 *
 * <p><b>All providers accept the same signatures.</b> RFC 8032 lets an implementation verify with
 * or without the cofactor, and a signer can make signatures that only the first kind accepts. A
 * Byzantine member could use them to split a group whose processes have different providers. Two
 * rules prevent this:
 *
 * <ul>
 *   <li>A {@code Membership} accepts only public keys of prime order. Honestly generated keys have
 *       it.
 *   <li>If an implementation verifies with the cofactor, as Bouncy Castle does, the signature's
 *       point R is checked too.
 * </ul>
 *
 * <p>{@code NativeProvidersTest} has the cases of ed25519-speccheck, and every small component in
 * R.
 */
@NullMarked
package org.remora.byzantine.keys;

import org.jspecify.annotations.NullMarked;

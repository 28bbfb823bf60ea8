/**
 * The protocol of a channel, without I/O. Start with {@code ChannelFrame}, the format. {@code
 * Credits} is the flow control, with its proof.
 */
@NullMarked
package org.remora.verbs.channel.frame;

import org.jspecify.annotations.NullMarked;

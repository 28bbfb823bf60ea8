/**
 * RDMA memories: peers read and write them without the host's processor, and the network card
 * enforces the permissions.
 *
 * <ul>
 *   <li>The host: start with {@link org.remora.verbs.MemoryHost}. {@code HostServer} is its event
 *       loop, {@code HostPeer} its end of one connection, and {@code NoticeServer} the thread of
 *       its journal.
 *   <li>A process: {@link org.remora.verbs.VerbsNode}, or {@link org.remora.verbs.VerbsMachine} for
 *       all members in one JVM. {@code VerbsConnection} posts the operations on one memory.
 *   <li>Between them: {@code Handshake} and {@code HostMessages}.
 *   <li>Checks of a machine: {@link org.remora.verbs.Readiness} and {@link
 *       org.remora.verbs.CardProbe}.
 * </ul>
 *
 * <p>The module uses the verbs API through DiSNI, whose native library ({@code libdisni}) it
 * includes, and through native functions of its own for calls that DiSNI lacks.
 *
 * <h2>Failures</h2>
 *
 * <ul>
 *   <li><b>The card refuses an access.</b> That operation ends as a nak, and the queue pair breaks.
 *       Both ends create a new one, because Intel's E810 cannot connect a queue pair twice. They
 *       connect it through the message connection, without the connection manager. Operations
 *       posted after the refused one had no effect, and are posted again. So is one that was
 *       refused only because the host had registered the region again, if the process still has the
 *       right.
 *   <li><b>A card may execute what follows a read or a compare-and-swap before that is
 *       answered.</b> A write would then happen twice after a refusal. So a write or
 *       compare-and-swap waits for the reads and swaps that its process has in flight at the same
 *       memory. That can add one round trip.
 *   <li><b>No answer within seven resend times.</b> If the host still answers messages, the queue
 *       pair breaks, the host replaces its end, and operations in flight end as {@code UNKNOWN}.
 *       Otherwise the process gives up the connection. The process also replaces a queue pair that
 *       has completed nothing for 30 seconds and 32 resend times, because a driver can stall.
 *   <li><b>The connection breaks.</b> The process reconnects as over sockets, for as long as it
 *       runs. Operations wait, without delaying other memories. Once the memory is reached, those
 *       that were in flight end as {@code UNKNOWN}: each has taken effect or never will, because
 *       the host ends the old queue pairs before it serves the new connection. The same holds for
 *       the operations of a replaced run, which gets no answer.
 *   <li><b>Replaced queue pairs.</b> Both ends choose new random sequence numbers. A packet of the
 *       old connection that the network has held back since would be accepted only with the
 *       expected number (one in 2²⁴), and only if its key is still valid.
 *   <li><b>Limits.</b> Operations with up to 64 MiB of values wait for a memory. Further ones are
 *       not sent, and end as {@code UNKNOWN} once the memory is reached. Beyond 65,536 operations
 *       there is no answer at all.
 *   <li><b>The card fails,</b> or its address moves to another card. Memory hosts and processes
 *       that use it stop, and log one line; for the others that is a crash. {@code remora memory}
 *       and {@code remora replica} end with exit code 1, so that systemd or Compose can start them
 *       again.
 *   <li><b>The host restarts empty.</b> For the process's client the memory has crashed for good.
 *       The process connects to the new incarnation with another client, and the log adds the
 *       memory again.
 * </ul>
 *
 * <h2>Resources and cost</h2>
 *
 * <ul>
 *   <li><b>Reads.</b> A register of up to 256 bytes takes one READ. Larger ones take one for the
 *       head of each register, and then one for each longer value. If the host answers from its
 *       disk, each of these steps also reads the stamps.
 *   <li><b>Locked memory.</b> Each region is registered as a whole, in transparent huge pages if
 *       the kernel has them. It counts against the limit ({@code ulimit -l}) once for each process
 *       that has rights in it, and once more if it has a fence. So choose small limits for
 *       instances. A host with a limit names it at the start, and warns when its regions exceed it
 *       for the processes that it expects.
 *   <li><b>Defining a large region</b> keeps the host's processor busy, up to seconds for
 *       gigabytes. Reads and writes of other regions go on, heartbeats among them. Changes of
 *       permission wait.
 *   <li><b>Bytes follow the values,</b> not the size of the registers. A follower of the crash log
 *       polls the memory in its own JVM without the card. All other reads use the card: it
 *       acknowledges a write before the processor can see it, so a direct read could miss a decided
 *       entry.
 *   <li><b>No system call in a poll.</b> The event loop also sends and receives the messages
 *       between replicas, so no thread sleeps between it and the card. Other threads only watch and
 *       set up connections.
 *   <li><b>Cards with less.</b> A card may allow fewer reads in flight than 16, or fewer inline
 *       bytes than 128: both are asked for. Without atomic operations at one of the two cards,
 *       words are written plainly, and {@code supportsCompareAndSwap} is false. Only Hybrid Ben-Or
 *       uses compare-and-swap. Its futures then fail and name the alternative, {@code
 *       ConsensusObjects.REGISTERS}.
 *   <li><b>Fewer calls to the card.</b> Writes up to the card's inline size (128 bytes at most)
 *       travel in the work request. All operations of one round of the event loop are posted with
 *       one call per memory, and only the last one signals its completion. Buffers are registered
 *       once and reused, so a write or a compare-and-swap allocates nothing. The writes of one
 *       value to all memories share one copy and one checksum. A read allocates only the value that
 *       it returns, and a read of a range also their list. {@code CardCosts} counts the calls and
 *       the allocated bytes. An idle event loop polls for a while, then sleeps until the card or
 *       another thread has work.
 *   <li><b>One RDMA WRITE per memory</b>, and no other work request, is what the leader posts for a
 *       decision of Protected Memory Paxos in the common case, for one of Cheap Quorum, and for an
 *       entry of the log. {@code VerbsAlgorithmsTest} and {@code VerbsLogTest} count them. Cheap
 *       Quorum's leader also reads registers to notice a panic: by default first after 2 µs, then
 *       at intervals of up to 1 ms ({@code ByzantineInstance.Timing}). The decision does not wait
 *       for these reads.
 * </ul>
 */
@NullMarked
package org.remora.verbs;

import org.jspecify.annotations.NullMarked;

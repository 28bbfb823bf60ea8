/**
 * Runs a replicated service. Start here.
 *
 * <pre>{@code
 * static final Service<Jobs> JOBS = Service.of(Jobs::new, Submit.class, Waiting.class);
 *
 * try (var member = Group.read(Path.of("group.yaml")).member(1).start(JOBS)) {
 *   long id = member.submit(new Submit("resize")).get();
 *   member.ended().get();
 * }
 * }</pre>
 *
 * <p>An application needs twelve types:
 *
 * <ul>
 *   <li>A {@link org.remora.group.Service} is a state with each {@link org.remora.group.Command}
 *       that changes it and each {@link org.remora.group.Query} that reads it. A {@link
 *       org.remora.group.Context} gives commands the time, timers and events. {@link
 *       org.remora.group.EncodedAs} keeps the stored name of what is renamed.
 *   <li>A {@link org.remora.group.Group} says who the members are, usually from the file that
 *       {@code remora init} writes. Its {@link org.remora.group.MemberStarter} starts one {@link
 *       org.remora.group.Member}, which as a {@link org.remora.group.Replicated} takes the commands
 *       and queries.
 *   <li>A {@link org.remora.group.Client} sends them from another process, and a {@link
 *       org.remora.group.Subscription} delivers events. A {@link org.remora.group.TestGroup} runs
 *       all members in a test.
 * </ul>
 *
 * <p>All other types are for experts. In this package, a {@link org.remora.group.DatabaseService}
 * keeps its state in a database, and {@link org.remora.group.Decisions} are single decisions. The
 * other packages have state machines of bytes, logs without a member, and algorithms.
 */
@NullMarked
package org.remora.group;

import org.jspecify.annotations.NullMarked;

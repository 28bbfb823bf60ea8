package org.remora.group.service;

import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;

/**
 * Holds the application's state, and lends it to jobs on the archive's thread. The event loop gets
 * the state only when no job is left. So a job sees no command's changes, and no query sees the
 * changes that an encoding makes for a moment.
 */
final class StateHolder {
  /** A job stays first until it has ended. No job throws. */
  private final Queue<Runnable> jobs = new ConcurrentLinkedQueue<>();

  private Archive archive = Archive.NONE;
  private Runnable ended = () -> {};
  private @Nullable Object state;
  private @Nullable Throwable loss;

  StateHolder(Object state) {
    this.state = state;
  }

  void runJobsOn(Archive store, Runnable afterJobs) {
    archive = store;
    ended = afterJobs;
  }

  Spool newSpool() {
    return new Spool(archive::stage);
  }

  boolean hasStore() {
    return !archive.equals(Archive.NONE);
  }

  /** Runs a job that does not use the state. */
  void offload(Runnable job) {
    archive.offload(job);
  }

  boolean isLent() {
    return !jobs.isEmpty();
  }

  /** Waits for all jobs. Throws a {@link LinkageError}, which stops a replica, if a load failed. */
  Object get() {
    if (isLent()) {
      finishJobs();
    }
    return present();
  }

  private Object present() {
    if (loss != null) {
      throw new LinkageError(Thrown.text(loss), loss);
    }
    return Objects.requireNonNull(state);
  }

  void set(Object next) {
    finishJobs();
    state = next;
    loss = null;
  }

  /** Frees the state of a machine whose log has ended. It waits for no job. */
  void discard() {
    loss = new IllegalStateException("this state belongs to a log that has ended");
    state = null;
  }

  /** Lets a job read the state as it is now. */
  void lend(Consumer<Object> reader, Consumer<Throwable> failure) {
    start(() -> reader.accept(present()), failure);
  }

  /** Replaces the state by the result of a job. The former state is garbage before that begins. */
  void load(Supplier<Object> loader) {
    start(
        () -> {
          state = null;
          state = loader.get();
          loss = null;
        },
        thrown -> loss = thrown);
  }

  private void start(Runnable job, Consumer<Throwable> failure) {
    jobs.add(() -> {
      try {
        job.run();
      } catch (Throwable thrown) { // the user's code, or the heap
        failure.accept(thrown);
      }
    });
    archive.offload(this::finishJobs);
  }

  /** Any thread that needs a job runs it, because the archive's thread may be busy. */
  void finishJobs() {
    if (runJobs()) {
      ended.run(); // Without the lock: this may run the event loop, and so the user's callbacks.
    }
  }

  private synchronized boolean runJobs() {
    boolean hasAny = !jobs.isEmpty();
    for (Runnable job = jobs.peek(); job != null; job = jobs.peek()) {
      job.run();
      jobs.remove();
    }
    return hasAny;
  }
}

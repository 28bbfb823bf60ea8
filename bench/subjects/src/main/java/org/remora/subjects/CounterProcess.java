package org.remora.subjects;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.remora.byzantine.hybster.KeyedCounter;
import org.remora.byzantine.hybster.TrustedCounter;
import org.remora.memory.Value;

/**
 * Runs the trusted counter of a replica in a separate JVM, for benchmarks. A trusted counter only
 * moves forwards, and certifies its values with a secret key. The separate JVM keeps that key away
 * from the replica. Each call waits for an answer from that JVM, as it would if the counter ran on
 * a memory host. The counter's JVM exits with the JVM that started it.
 */
public final class CounterProcess implements TrustedCounter, AutoCloseable {
  private static final List<String> HEAP = List.of("-Xmx32m");
  private static final int CERTIFY = 1;
  private static final int VERIFY = 2;

  private final Process process;
  private final DataInputStream in;
  private final DataOutputStream out;
  private Position position = Position.START;

  private CounterProcess(Process process) {
    this.process = process;
    in = new DataInputStream(new BufferedInputStream(process.getInputStream()));
    out = new DataOutputStream(new BufferedOutputStream(process.getOutputStream()));
  }

  /**
   * Starts the counter of a process.
   *
   * @param key the key of all counters of the log. Other users of this machine cannot see it
   */
  static CounterProcess start(int process, Value key) throws IOException {
    CounterProcess counter =
        new CounterProcess(
            MemoryProcess.start(HEAP, CounterProcess.class, String.valueOf(process)));
    write(counter.out, key);
    counter.out.flush();
    return counter;
  }

  /**
   * Serves one counter until the standard input ends. The key comes first.
   *
   * @param args the number of the counter's process
   */
  public static void main(String[] args) throws IOException {
    // Not System.in and System.out: these would copy and lock once more for each call.
    DataInputStream in =
        new DataInputStream(new BufferedInputStream(new FileInputStream(FileDescriptor.in)));
    DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
    TrustedCounter counter = new KeyedCounter(Integer.parseInt(args[0]), read(in));
    for (int call = in.read(); call >= 0; call = in.read()) {
      if (call == CERTIFY) {
        Position next = new Position(in.readLong(), in.readLong());
        write(out, counter.certify(next, read(in)).encode());
      } else {
        int other = in.readInt();
        Certified certified = Certified.decode(read(in));
        out.writeBoolean(counter.verify(other, certified, read(in)));
      }
      out.flush();
    }
  }

  @Override
  public Position position() {
    return position;
  }

  @Override
  public Certified certify(Position next, Value message) {
    if (next.compareTo(position) <= 0) {
      throw new IllegalArgumentException(
          "a trusted counter must increase: it cannot go from " + position + " to " + next);
    }
    try {
      out.writeByte(CERTIFY);
      out.writeLong(next.view());
      out.writeLong(next.step());
      write(out, message);
      out.flush();
      Certified certified = Certified.decode(read(in));
      position = certified.position();
      return certified;
    } catch (IOException e) {
      throw new UncheckedIOException("the process of the trusted counter has ended", e);
    }
  }

  @Override
  public boolean verify(int other, Certified certified, Value message) {
    try {
      out.writeByte(VERIFY);
      out.writeInt(other);
      write(out, certified.encode());
      write(out, message);
      out.flush();
      return in.readBoolean();
    } catch (IOException e) {
      throw new UncheckedIOException("the process of the trusted counter has ended", e);
    }
  }

  /** Ends the other process. */
  @Override
  public void close() {
    process.destroyForcibly();
  }

  private static void write(DataOutputStream out, Value value) throws IOException {
    out.writeInt(value.length());
    out.write(value.toBytes());
  }

  private static Value read(DataInputStream in) throws IOException {
    return Value.of(in.readNBytes(in.readInt()));
  }
}

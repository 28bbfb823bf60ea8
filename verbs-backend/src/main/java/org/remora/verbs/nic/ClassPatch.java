package org.remora.verbs.nic;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;

/**
 * Replaces strings in a class file's constant pool.
 *
 * <p>DiSNI is the Java RDMA library that this backend uses. Its static initialisers call {@code
 * System.loadLibrary("disni")}, which searches only the directories named when the JVM started.
 * This class replaces the string {@code loadLibrary} by {@code load}, and {@code disni} by a path.
 * The initialisers then load the library that comes with Remora.
 */
final class ClassPatch {
  private static final int MAGIC = 0xCAFEBABE;
  private static final int UTF8 = 1;

  private ClassPatch() {}

  /**
   * The class file with each of the strings replaced.
   *
   * @throws IOException if a string is missing: then the class is not the expected one
   */
  static byte[] replace(byte[] classFile, Map<String, String> texts) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(classFile));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    if (in.readInt() != MAGIC) {
      throw new IOException("the data to be patched is not a class file");
    }
    out.writeInt(MAGIC);
    out.writeInt(in.readInt()); // the version of the class file format
    int count = in.readUnsignedShort();
    out.writeShort(count);
    int replaced = 0;
    for (int i = 1; i < count; i++) {
      int tag = in.readUnsignedByte();
      out.writeByte(tag);
      if (tag == UTF8) {
        String text = in.readUTF();
        String other = texts.get(text);
        replaced += other == null ? 0 : 1;
        out.writeUTF(other == null ? text : other);
        continue;
      }
      int length =
          switch (tag) {
            case 7, 8, 16, 19, 20 -> 2;
            case 15 -> 3;
            case 3, 4, 9, 10, 11, 12, 17, 18 -> 4;
            case 5, 6 -> 8;
            default ->
                throw new IOException(
                    "the class file to be patched has an unknown kind of constant: " + tag);
          };
      out.write(in.readNBytes(length));
      if (length == 8) {
        i++; // a constant of this kind takes two indices
      }
    }
    // Each string occurs only once in a constant pool, so the count shows whether one is missing.
    if (replaced != texts.size()) {
      throw new IOException(
          "the class file lacks at least one of the strings to replace: " + texts.keySet());
    }
    in.transferTo(out);
    return bytes.toByteArray();
  }
}

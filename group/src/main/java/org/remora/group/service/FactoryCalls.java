package org.remora.group.service;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Redirects a class file's calls of {@code Set.of} and its like to generated bridges. A bridge
 * calls the factory, and passes the result through its own class loader, which must be a {@link
 * UnaryOperator}. Only the constant pool changes, whose format is in chapter 4.4 of the JVM's
 * specification.
 */
final class FactoryCalls {
  private static final Pattern FACTORY =
      Pattern.compile(
          "java/util/(Set|Map)\\.(of|ofEntries|copyOf)\\(.*|java/util/stream/Collectors\\.(groupingBy|toMap|toSet|toUnmodifiableMap|toUnmodifiableSet)\\((?!.*Supplier).*");
  private static final Pattern PARAMETER = Pattern.compile("L[^;]+;");
  private static final String OPERATOR = "java/util/function/UnaryOperator";
  private static final int POOL_AT = 8;

  // The kinds of constants.
  private static final int TEXT = 1;
  private static final int CLASS = 7;
  private static final int METHOD = 10;
  private static final int INTERFACE_METHOD = 11;
  private static final int NAME_AND_TYPE = 12;

  /** The class files of the bridges, by name. */
  final Map<String, byte[]> bridges = new HashMap<>();

  /** Whether any class so far has named a hash table of the JDK. */
  boolean namesHashTables;

  /** The class file with its calls redirected. */
  byte[] redirect(byte[] original) throws IOException {
    ByteBuffer file = ByteBuffer.wrap(original.clone());
    int[] at = new int[file.getChar(POOL_AT)];
    String[] texts = new String[at.length];
    int end = POOL_AT + 2;
    for (int i = 1; i < at.length; i++) {
      at[i] = end;
      int kind = file.get(end);
      if (kind == TEXT) {
        texts[i] = new String(original, end + 3, file.getChar(end + 1), StandardCharsets.UTF_8);
        namesHashTables |= texts[i].matches("java/util/(concurrent/Concurrent)?Hash(Map|Set)");
      }
      int bytes = kind == TEXT ? 2 + file.getChar(end + 1) : bytesOf(kind);
      end += 1 + bytes;
      i += kind != TEXT && bytes == Long.BYTES ? 1 : 0; // Such a number takes two places.
    }
    Pool added = new Pool(at.length);
    for (int place : at) {
      int kind = place == 0 ? 0 : file.get(place);
      if (kind == METHOD || kind == INTERFACE_METHOD) {
        String owner = texts[file.getChar(at[file.getChar(place + 1)] + 1)];
        int nameAndType = at[file.getChar(place + 3)];
        String name = texts[file.getChar(nameAndType + 1)];
        String type = texts[file.getChar(nameAndType + 3)];
        if (FACTORY.matcher(owner + "." + name + type).matches()) {
          String bridge = "RemoraBridge" + bridges.size();
          bridges.put(bridge, bridge(bridge, kind, owner, name, type));
          file.put(place, (byte) METHOD).putChar(place + 1, added.type(bridge));
        }
      }
    }
    file.putChar(POOL_AT, (char) added.next);
    return ByteBuffer.allocate(original.length + added.bytes.size())
        .put(file.array(), 0, end)
        .put(added.bytes.toByteArray())
        .put(original, end, original.length - end)
        .array();
  }

  private static int bytesOf(int kind) throws IOException {
    return switch (kind) {
      case CLASS, 8, 16, 19, 20 -> 2;
      case 15 -> 3;
      case 3, 4, 9, METHOD, INTERFACE_METHOD, NAME_AND_TYPE, 17, 18 -> 4;
      case 5, 6 -> Long.BYTES;
      default -> throw new IOException("a constant has the unknown kind " + kind);
    };
  }

  /** A class with one static method. All parameters of the factories are references. */
  private static byte[] bridge(String self, int kind, String owner, String name, String type)
      throws IOException {
    int close = type.indexOf(')');
    int count = (int) PARAMETER.matcher(type.substring(0, close)).results().count();
    Pool pool = new Pool(1);
    ByteBuffer code = ByteBuffer.allocate(21 + 2 * count);
    code.put((byte) 0x13).putChar(pool.type(self)); // ldc_w
    code.put((byte) 0xb6)
        .putChar(
            pool.method(
                METHOD,
                "java/lang/Class",
                "getClassLoader",
                "()Ljava/lang/ClassLoader;")); // invokevirtual
    code.put((byte) 0xc0).putChar(pool.type(OPERATOR)); // checkcast
    for (int i = 0; i < count; i++) {
      code.put((byte) 0x19).put((byte) i); // aload
    }
    code.put((byte) 0xb8).putChar(pool.method(kind, owner, name, type)); // invokestatic
    code.put((byte) 0xb9)
        .putChar(
            pool.method(
                INTERFACE_METHOD, OPERATOR, "apply", "(Ljava/lang/Object;)Ljava/lang/Object;"))
        .putChar((char) 0x0200); // invokeinterface
    code.put((byte) 0xc0).putChar(pool.type(type.substring(close + 2, type.length() - 1)));
    code.put((byte) 0xb0); // areturn

    ByteBuffer body = ByteBuffer.allocate(40 + code.capacity());
    body.putChar((char) Modifier.PUBLIC)
        .putChar(pool.type(self))
        .putChar(pool.type("java/lang/Object"));
    body.putInt(0).putChar((char) 1); // no interface, no field, one method
    body.putChar((char) (Modifier.PUBLIC | Modifier.STATIC))
        .putChar(pool.text(name))
        .putChar(pool.text(type));
    body.putChar((char) 1).putChar(pool.text("Code")).putInt(12 + code.capacity());
    body.putChar((char) (count + 2))
        .putChar((char) count)
        .putInt(code.capacity())
        .put(code.array()); // stack, locals
    body.putInt(0).putChar((char) 0); // no handler, and no further attribute of code or class

    return ByteBuffer.allocate(POOL_AT + 2 + pool.bytes.size() + body.capacity())
        .putInt(0xcafebabe)
        .putInt(61) // Java 17
        .putChar((char) pool.next)
        .put(pool.bytes.toByteArray())
        .put(body.array())
        .array();
  }

  /** New constants. Each method returns the number of its constant. */
  private static final class Pool {
    final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);
    int next;

    Pool(int first) {
      next = first;
    }

    char text(String text) throws IOException {
      out.writeByte(TEXT);
      out.writeUTF(text);
      return (char) next++;
    }

    char type(String name) throws IOException {
      return add(CLASS, text(name));
    }

    char method(int kind, String owner, String name, String type) throws IOException {
      return add(kind, type(owner), add(NAME_AND_TYPE, text(name), text(type)));
    }

    private char add(int kind, char... references) throws IOException {
      out.writeByte(kind);
      out.writeChars(new String(references));
      return (char) next++;
    }
  }
}

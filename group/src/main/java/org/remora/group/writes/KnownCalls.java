package org.remora.group.writes;

import java.util.regex.Pattern;

/**
 * The effects of the methods that are not analysed: those of the JDK, of loggers, and of a
 * command's context. Each one that is not listed counts as a change.
 */
final class KnownCalls {
  /** No state holds a mutable object of these types. The context's own effects are undone apart. */
  private static final Pattern HARMLESS_TYPES =
      Pattern.compile(
          "java/lang/(Object|Record|Enum|String|StringBuilder|CharSequence|Comparable|Number|Boolean"
              + "|Character|Byte|Short|Integer|Long|Float|Double|Math|StrictMath|Throwable"
              + "|System\\$Logger)|java/.*(Exception|Error)|java/(math|time)/.*|java/io/PrintStream"
              + "|java/util/(Objects|Optional\\w*|UUID|Locale|Currency|Comparator|Random|stream/.*"
              + "|logging/Logger)|org/slf4j/Logger|org/remora/group/Context|\\[.*");

  /** Those of their methods that fill an argument. */
  private static final Pattern FILLING = Pattern.compile("getChars|nextBytes|toCollection");

  private static final Pattern COLLECTIONS = Pattern.compile("java/util/.*|java/lang/Iterable");

  private static final Pattern READS =
      Pattern.compile(
          "<init>|get(OrDefault|First|Last|Key|Value)?|contains(Key|Value|All)?|size|isEmpty"
              + "|iterator|hasNext|next|stream|forEach|keySet|values|entrySet|element"
              + "|(first|last|floor|ceiling|lower|higher)(Key|Entry)?|(head|tail|sub)(Map|Set|List)"
              + "|peek(First|Last)?|indexOf|lastIndexOf|reversed|descending\\w+|navigableKeySet"
              + "|equals|hashCode|toString|of|copyOf(Range)?|asList|entry|empty\\w*|unmodifiable\\w+"
              + "|min|max|length|cardinality|intValue|longValue");

  private static final Pattern SINGLE_CHANGES =
      Pattern.compile(
          "(put|add|offer|poll|remove)(First|Last)?|putIfAbsent|push|pop|merge|replace|set"
              + "|compute(IfAbsent|IfPresent)?");

  private KnownCalls() {}

  /** Whether the class of this internal name is known without its class file. */
  static boolean has(String owner) {
    return owner.startsWith("java/") || HARMLESS_TYPES.matcher(owner).matches();
  }

  static Effect of(String owner, String method) {
    if (method.equals("orElseThrow")) {
      return Effect.THROW;
    } else if (HARMLESS_TYPES.matcher(owner).matches()) {
      return FILLING.matcher(method).matches() ? Effect.WRITES : Effect.READ;
    } else if (!COLLECTIONS.matcher(owner).matches() || owner.startsWith("java/util/function/")) {
      return Effect.UNKNOWN;
    } else if (READS.matcher(method).matches()) {
      return Effect.READ;
    }
    return SINGLE_CHANGES.matcher(method).matches() ? Effect.WRITE : Effect.WRITES;
  }
}

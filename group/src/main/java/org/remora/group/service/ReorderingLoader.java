package org.remora.group.service;

import java.io.IOException;
import java.io.InputStream;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collector;
import java.util.stream.Collectors;

/**
 * Loads an application's classes again. The hash tables that they get from the JDK's factories have
 * their order kept, or reversed. For one thread.
 */
final class ReorderingLoader extends ClassLoader implements UnaryOperator<Object> {
  private final Set<String> sources;
  private final boolean reverses;
  private final FactoryCalls calls = new FactoryCalls();
  private boolean hasEnums;
  private boolean hasReordered;

  /** Loads all classes that come from the same directories or jars as these. */
  ReorderingLoader(List<Class<?>> types, boolean reverses) {
    super(types.get(0).getClassLoader());
    this.reverses = reverses;
    sources = types.stream().map(ReorderingLoader::sourceOf).collect(Collectors.toSet());
    sources.remove(sourceOf(String.class));
    sources.remove(sourceOf(ReorderingLoader.class));
  }

  private static String sourceOf(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    return source == null || type.getClassLoader() == null
        ? ""
        : String.valueOf(source.getLocation());
  }

  /** Whether a factory has made a table with several entries. */
  boolean hasReordered() {
    return hasReordered;
  }

  /** Whether the classes so far may have a table with enum keys. */
  boolean mayHashEnums() {
    return hasEnums && calls.namesHashTables;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    Class<?> known = findLoadedClass(name);
    if (known != null) {
      return known;
    }
    byte[] bytes = calls.bridges.get(name);
    if (bytes == null) {
      Class<?> original = super.loadClass(name, false);
      if (!sources.contains(sourceOf(original))) {
        return original;
      }
      hasEnums |= original.isEnum();
      try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new IOException("it has no class file");
        }
        bytes = calls.redirect(in.readAllBytes());
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
    return defineClass(name, bytes, 0, bytes.length);
  }

  /** Gets the result of each factory. The new tables have one bucket while they are small. */
  @Override
  public Object apply(Object made) {
    if (made instanceof Collector<?, ?, ?> collector) {
      return Collectors.collectingAndThen(collector, this::apply);
    } else if (made instanceof Map<?, ?> map) {
      Map<Object, Object> table = new HashMap<>(1, Float.MAX_VALUE);
      inOrder(map.entrySet()).forEach(entry -> table.put(entry.getKey(), entry.getValue()));
      return table;
    }
    Set<Object> table = new HashSet<>(1, Float.MAX_VALUE);
    table.addAll(inOrder((Set<?>) made));
    return table;
  }

  private <T> List<T> inOrder(Collection<T> items) {
    List<T> all = new ArrayList<>(items);
    hasReordered |= all.size() > 1;
    if (reverses) {
      Collections.reverse(all);
    }
    return all;
  }
}

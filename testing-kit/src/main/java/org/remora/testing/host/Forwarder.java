package org.remora.testing.host;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/** Implements a library's own executor interface with the JDK's methods of the same signatures. */
final class Forwarder implements InvocationHandler {
  private final ScheduledExecutorService executor;
  private final Map<Method, Method> targets = new HashMap<>();

  private Forwarder(ScheduledExecutorService executor) {
    this.executor = executor;
  }

  static <T> T of(Class<T> type, ScheduledExecutorService executor) {
    Forwarder forwarder = new Forwarder(executor);
    for (Method method : type.getMethods()) {
      if (Modifier.isAbstract(method.getModifiers())) {
        forwarder.targets.put(method, target(method));
      }
    }
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, forwarder));
  }

  private static Method target(Method method) {
    Class<?> result = method.getReturnType();
    for (Method target : ScheduledExecutorService.class.getMethods()) {
      if (target.getName().equals(method.getName())
          && Arrays.equals(target.getParameterTypes(), method.getParameterTypes())
          && (result == void.class || result.isAssignableFrom(target.getReturnType()))) {
        return target;
      }
    }
    throw new IllegalArgumentException(
        "ScheduledExecutorService has no method like "
            + method
            + ": implement the interface yourself, with Host.executor()");
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (method.isDefault()) {
      return InvocationHandler.invokeDefault(proxy, method, arguments);
    }
    if (method.getName().equals("equals")) {
      return proxy == arguments[0];
    }
    try {
      return targets.getOrDefault(method, method).invoke(executor, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }
}

package org.remora.group.writes;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Modifier;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Analyses the methods of a program, and those that they call. Whatever it cannot read or follow
 * has an {@linkplain Effect#UNKNOWN unknown} effect. For one thread at a time.
 */
final class Methods {
  /** Bounds the work and the stack, if a command calls into a large library. */
  private static final int METHODS_MAX = 2000;

  private static final int DEPTH_MAX = 32;

  private static final Set<String> PURE_BOOTSTRAPS =
      Set.of("StringConcatFactory", "ObjectMethods", "SwitchBootstraps");

  private static final Set<Opcode> FAILING_OPERATORS =
      EnumSet.of(Opcode.IDIV, Opcode.LDIV, Opcode.IREM, Opcode.LREM, Opcode.ARRAYLENGTH);

  /**
   * The static fields that the analysed methods assign, each as its class's name, a dot and its
   * own.
   */
  final SortedSet<String> assignedStatics = new TreeSet<>();

  /** Whether an analysed method makes a map that a mere {@code get} may change. */
  boolean makesAccessOrder;

  private final ClassLoader loader;
  private final Map<String, Optional<ClassModel>> files = new HashMap<>();

  /** Empty while a method is being analysed, and if it has no code. */
  private final Map<String, Optional<Flow>> flows = new HashMap<>();

  private int depth;

  Methods(ClassLoader loader) {
    this.loader = loader;
  }

  /** The methods of a class that have this name. */
  List<Flow> named(String className, String name) {
    return file(className.replace('.', '/')).stream()
        .flatMap(file ->
            file.methods().stream()
                .filter(method -> method.methodName().equalsString(name))
                .flatMap(method -> flow(file, method).stream()))
        .toList();
  }

  private Optional<ClassModel> file(String owner) {
    return files.computeIfAbsent(owner, this::read);
  }

  private Optional<ClassModel> read(String owner) {
    try (InputStream in = loader.getResourceAsStream(owner + ".class")) {
      return in == null ? Optional.empty() : Optional.of(ClassFile.of().parse(in.readAllBytes()));
    } catch (IOException | IllegalArgumentException unreadable) {
      LoggerFactory.getLogger(Methods.class).debug("cannot read the class {}", owner, unreadable);
      return Optional.empty();
    }
  }

  private Optional<Flow> flow(ClassModel file, MethodModel method) {
    String key =
        file.thisClass().asInternalName() + "." + method.methodName() + method.methodType();
    Optional<Flow> known = flows.get(key);
    if (known != null) {
      return known;
    } else if (flows.size() >= METHODS_MAX || depth >= DEPTH_MAX) {
      return Optional.empty();
    }
    flows.put(key, Optional.empty());
    depth++;
    Optional<Flow> flow =
        method.code().map(code -> new Flow(code, each -> effect(file, method, each)));
    depth--;
    flows.put(key, flow);
    return flow;
  }

  private Effect effect(ClassModel file, MethodModel method, Instruction instruction) {
    return switch (instruction) {
      case FieldInstruction field -> access(file, method, field);
      case ThrowInstruction _ -> Effect.THROW;
      case InvokeInstruction call ->
          call(
              call.owner().asInternalName(),
              call.name().stringValue(),
              call.type().stringValue(),
              call.opcode() == Opcode.INVOKEVIRTUAL || call.opcode() == Opcode.INVOKEINTERFACE);
      case InvokeDynamicInstruction dynamic -> link(dynamic);
      case NewObjectInstruction made -> create(made.className().asInternalName());
      case OperatorInstruction operator when !FAILING_OPERATORS.contains(operator.opcode()) ->
          Effect.NONE;
      case LoadInstruction _,
          StoreInstruction _,
          StackInstruction _,
          ConstantInstruction _,
          ConvertInstruction _,
          IncrementInstruction _,
          BranchInstruction _,
          ReturnInstruction _ ->
          Effect.NONE;
      default -> Effect.READ;
    };
  }

  private Effect access(ClassModel file, MethodModel method, FieldInstruction field) {
    String owner = field.owner().asInternalName();
    if (field.opcode() == Opcode.PUTSTATIC) {
      assignedStatics.add(owner.replace('/', '.') + "." + field.name());
    }
    if (field.opcode() != Opcode.PUTFIELD) {
      return Effect.READ; // A static field is no part of the state.
    }
    // A constructor may also assign the fields of other objects, but no final ones.
    boolean isOfNewObject =
        method.methodName().equalsString("<init>")
            && field.owner().equals(file.thisClass())
            && (isThrowable(load(owner))
                || file.fields().stream()
                    .anyMatch(each ->
                        each.fieldName().equals(field.name())
                            && each.flags().has(AccessFlag.FINAL)));
    return isOfNewObject ? Effect.NONE : Effect.WRITE;
  }

  /** A lambda counts where it is made, and as if it ran many times. */
  private Effect link(InvokeDynamicInstruction dynamic) {
    String bootstrap = dynamic.bootstrapMethod().owner().displayName();
    if (bootstrap.equals("LambdaMetafactory")
        && dynamic.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc target) {
      String owner = internalName(target.owner());
      Effect once =
          switch (target.kind()) {
            case VIRTUAL, INTERFACE_VIRTUAL ->
                call(owner, target.methodName(), target.lookupDescriptor(), true);
            case CONSTRUCTOR ->
                create(owner).or(call(owner, "<init>", target.lookupDescriptor(), false));
            default -> call(owner, target.methodName(), target.lookupDescriptor(), false);
          };
      return once.writes() ? once.late() : once;
    }
    return PURE_BOOTSTRAPS.contains(bootstrap) ? Effect.READ : Effect.UNKNOWN;
  }

  private static String internalName(ClassDesc type) {
    String descriptor = type.descriptorString();
    return type.isArray() ? descriptor : descriptor.substring(1, descriptor.length() - 1);
  }

  /** An object that overrides methods could be called where no analysis expects it. */
  private Effect create(String owner) {
    if (KnownCalls.has(owner)) {
      return Effect.NONE;
    }
    Class<?> type = load(owner);
    Class<?> parent = type == null ? null : type.getSuperclass();
    boolean isPlain =
        type != null
            && parent != null
            && (parent == Object.class || type.isRecord() || parent.isSealed() || isThrowable(type))
            && Stream.of(type.getInterfaces())
                .noneMatch(
                    each -> each == Iterable.class || each.getName().startsWith("java.util."));
    return isPlain ? Effect.NONE : Effect.UNKNOWN;
  }

  private Effect call(String owner, String name, String descriptor, boolean isVirtual) {
    if (KnownCalls.has(owner)) {
      makesAccessOrder |= name.equals("<init>") && descriptor.equals("(IFZ)V");
      return KnownCalls.of(owner, name);
    }
    Class<?> type = load(owner);
    if (type == null) {
      return Effect.UNKNOWN;
    }
    return isVirtual ? dispatch(type, name, descriptor) : inherited(type, name, descriptor);
  }

  /** A state holds only objects of the declared classes, and of the subclasses of sealed ones. */
  private Effect dispatch(Class<?> type, String name, String descriptor) {
    boolean isAbstract = Modifier.isAbstract(type.getModifiers());
    if (!type.isSealed()) {
      return isAbstract ? Effect.UNKNOWN : inherited(type, name, descriptor);
    }
    // A private method is not inherited, so that of an abstract class counts too.
    Effect own =
        isAbstract
            ? declared(type, name, descriptor).orElse(Effect.NONE)
            : inherited(type, name, descriptor);
    return Stream.of(type.getPermittedSubclasses())
        .map(each -> dispatch(each, name, descriptor))
        .reduce(own, Effect::or);
  }

  private Effect inherited(Class<?> type, String name, String descriptor) {
    Class<?> each = type;
    for (; each != null && !each.getName().startsWith("java."); each = each.getSuperclass()) {
      Optional<Effect> found = declared(each, name, descriptor);
      if (found.isPresent()) {
        return found.orElseThrow();
      }
    }
    // The alternative to a method of the JDK's class is a default method, which is not followed.
    return each != null
            && Stream.of(each.getMethods()).anyMatch(method -> method.getName().equals(name))
        ? KnownCalls.of(each.getName().replace('.', '/'), name)
        : Effect.UNKNOWN;
  }

  /** Empty if the class has no such method, or an abstract one. */
  private Optional<Effect> declared(Class<?> type, String name, String descriptor) {
    ClassModel file = file(type.getName().replace('.', '/')).orElse(null);
    if (file == null) {
      return Optional.of(Effect.UNKNOWN);
    }
    return file.methods().stream()
        .filter(each ->
            each.methodName().equalsString(name) && each.methodType().equalsString(descriptor))
        .filter(each -> !each.flags().has(AccessFlag.ABSTRACT))
        .findFirst()
        .map(method -> flow(file, method).map(flow -> flow.effect).orElse(Effect.UNKNOWN));
  }

  private @Nullable Class<?> load(String owner) {
    try {
      return Class.forName(owner.replace('/', '.'), false, loader);
    } catch (ClassNotFoundException | LinkageError absent) {
      return null; // The command can run as long as it does not reach that class.
    }
  }

  private static boolean isThrowable(@Nullable Class<?> type) {
    return type != null && Throwable.class.isAssignableFrom(type);
  }
}

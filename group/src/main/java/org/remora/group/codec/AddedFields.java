package org.remora.group.codec;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;

/** Keeps the fields that a group does not know yet out of states and results. */
@SuppressWarnings("serial") // Never serialized.
final class AddedFields extends ValueSerializerModifier {
  private final Map<Class<?>, Set<String>> added;
  private final boolean drops;
  private final Codec.Factory whole;

  /**
   * Leaves out these fields, by class.
   *
   * @param drops whether their values do not count, because a migration will set them. Otherwise a
   *     field is left out only while it has its initial value, so nothing is lost
   */
  AddedFields(Map<Class<?>, Set<String>> added, boolean drops, Codec.Factory whole) {
    this.added = added;
    this.drops = drops;
    this.whole = whole;
  }

  @Override
  public List<BeanPropertyWriter> changeProperties(
      SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> all) {
    Set<String> names = added.getOrDefault(bean.getBeanClass(), Set.of());
    // A record leaves out its unused components in any case.
    if (drops || !bean.isRecordType()) {
      all.replaceAll(field -> names.contains(field.getName()) ? new Added(field, bean) : field);
    }
    return all;
  }

  private final class Added extends BeanPropertyWriter {
    /** An object with the initial values; null if the field is dropped. */
    private final @Nullable Object fresh;

    private final Codec codec;

    Added(BeanPropertyWriter plain, BeanDescription.Supplier bean) {
      super(plain);
      fresh = drops ? null : bean.get().instantiateBean(true);
      codec = whole.state(getType());
    }

    @Override
    public void serializeAsProperty(Object owner, JsonGenerator out, SerializationContext provider)
        throws Exception {
      if (fresh != null && !isSame(get(owner), get(fresh))) {
        super.serializeAsProperty(owner, out, provider);
      }
    }

    private boolean isSame(@Nullable Object value, @Nullable Object initial) {
      return (value == null || initial == null || getType().isPrimitive())
          ? Objects.equals(value, initial)
          : codec.encode(Value.EMPTY, value).equals(codec.encode(Value.EMPTY, initial));
    }
  }
}

package org.remora.group.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/** Keeps the fields that a group does not know yet out of states and results. */
@SuppressWarnings("serial") // Never serialized.
final class AddedFields extends BeanSerializerModifier {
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
      SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> all) {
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

    Added(BeanPropertyWriter plain, BeanDescription bean) {
      super(plain);
      fresh = drops ? null : bean.instantiateBean(true);
      codec = whole.state(getType());
    }

    @Override
    public void serializeAsField(Object owner, JsonGenerator out, SerializerProvider provider)
        throws Exception {
      if (fresh != null && !isSame(get(owner), get(fresh))) {
        super.serializeAsField(owner, out, provider);
      }
    }

    private boolean isSame(@Nullable Object value, @Nullable Object initial) {
      return (value == null || initial == null || getType().isPrimitive())
          ? Objects.equals(value, initial)
          : codec.encode(Value.EMPTY, value).equals(codec.encode(Value.EMPTY, initial));
    }
  }
}

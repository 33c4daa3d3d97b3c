package io.escapement.tasks;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds how a record has changed on its way through JSON. It looks into records, collections,
 * arrays, maps and optionals. Other changes, such as ignored components, may be intended.
 */
final class RecordChanges {

  /** Returns what has changed in one value, or null. */
  private interface Check extends BiFunction<Object, Object, @Nullable String> {}

  private RecordChanges() {}

  /** A time that arrives with another offset, and so perhaps on another day; null if none. */
  static @Nullable String movedTime(Record sent, Record arrived) {
    return first(
        sent,
        arrived,
        false,
        (one, other) ->
            offsetOf(one) != null
                    && offsetOf(other) != null
                    && !Objects.equals(offsetOf(one), offsetOf(other))
                ? one + " arrives as " + other
                : null);
  }

  private static @Nullable ZoneOffset offsetOf(Object time) {
    return switch (time) {
      case ZonedDateTime zoned -> zoned.getOffset();
      case OffsetDateTime offset -> offset.getOffset();
      default -> null;
    };
  }

  /** A value of a generic record that the handler's type arguments turn into another class. */
  static @Nullable String otherRecord(Record sent, Record arrived) {
    return first(
        sent,
        arrived,
        false,
        (one, other) ->
            other.getClass().isInstance(one) || isOfJdk(other) || areAlike(one, other)
                ? null
                : arrivesAs(one, other)
                    + "; a kind has one type, so give this one a record of its own");
  }

  /** A value that JSON does not keep: it has no declared type, or the mapper sees no fields. */
  static @Nullable String lostValue(Record sent, Record arrived) {
    return first(
        sent,
        arrived,
        true,
        (one, other) -> {
          if (isOfJdk(other) && !other.getClass().isInstance(one) && !areAlike(one, other)) {
            return arrivesAs(one, other)
                + "; declare its type instead of Object. For a generic record, name it in the"
                + " handler's parameter, or with JdbcTasks.Builder.payloadType";
          }
          return arrivesEmpty(one, other)
              ? "a %s arrives without its fields; give it getters, or pass its id"
                  .formatted(one.getClass().getName())
              : null;
        });
  }

  private static String arrivesAs(Object sent, Object arrived) {
    return "a %s arrives as a %s"
        .formatted(sent.getClass().getName(), arrived.getClass().getName());
  }

  private static boolean arrivesEmpty(Object sent, Object arrived) {
    if (isOfJdk(sent) || sent instanceof Record || sent.getClass() != arrived.getClass()) {
      return false;
    }
    List<Field> fields =
        Arrays.stream(sent.getClass().getDeclaredFields())
            .filter(
                field -> !Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive())
            .filter(field -> field.trySetAccessible() && valueOf(field, sent) != null)
            .toList();
    return !fields.isEmpty() && fields.stream().allMatch(field -> valueOf(field, arrived) == null);
  }

  private static boolean areAlike(Object one, Object other) {
    return Stream.of(List.class, Set.class, Map.class, Date.class)
        .anyMatch(type -> type.isInstance(one) && type.isInstance(other));
  }

  private static boolean isOfJdk(Object value) {
    return value.getClass().getName().startsWith("java.");
  }

  /** The elements of sets are paired by chance, so they are compared only with {@code inSets}. */
  private static @Nullable String first(
      @Nullable Object sent, @Nullable Object arrived, boolean inSets, Check check) {
    if (sent == null || arrived == null) {
      return null;
    }
    String change = check.apply(sent, arrived);
    if (sent instanceof Set && !inSets) {
      return change;
    }
    Iterator<?> sentParts = parts(sent, sent).iterator();
    Iterator<?> arrivedParts = parts(arrived, sent).iterator();
    while (change == null && sentParts.hasNext() && arrivedParts.hasNext()) {
      change = first(sentParts.next(), arrivedParts.next(), inSets, check);
    }
    return change;
  }

  /** The values in a value, in the order of those in {@code sent}. */
  private static Collection<?> parts(Object value, Object sent) {
    return switch (value) {
      case Record record when record.getClass() == sent.getClass() ->
          Arrays.stream(record.getClass().getRecordComponents())
              .<@Nullable Object>map(component -> valueOf(component, record))
              .toList();
      case Map<?, ?> map when sent instanceof Map<?, ?> order ->
          order.keySet().stream().filter(map::containsKey).map(map::get).toList();
      case Collection<?> elements when sent instanceof Collection -> elements;
      case Object[] array -> Arrays.asList(array);
      case Optional<?> optional -> optional.stream().toList();
      default -> List.of();
    };
  }

  /** Returns null also if the record's module does not let us read it. */
  private static @Nullable Object valueOf(RecordComponent component, Record record) {
    Method accessor = component.getAccessor();
    try {
      return accessor.trySetAccessible() ? accessor.invoke(record) : null;
    } catch (ReflectiveOperationException e) {
      return null;
    }
  }

  private static @Nullable Object valueOf(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      return null;
    }
  }
}

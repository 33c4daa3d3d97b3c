package io.escapement.tasks;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Collection;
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
            offsetOf(one) != null && !Objects.equals(offsetOf(one), offsetOf(other))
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

  /**
   * A value of a generic record that arrives with another type; null if none.
   *
   * @param isRaw whether it was read without type arguments. With them, a map is intended
   */
  static @Nullable String otherType(Record sent, Record arrived, boolean isRaw) {
    if (sent.getClass().getTypeParameters().length == 0) {
      return null;
    }
    Check check =
        (one, other) ->
            other.getClass().isInstance(one) || (isRaw ? areAlike(one, other) : isOfJdk(other))
                ? null
                : "a %s in %s arrives as a %s; %s"
                    .formatted(
                        one.getClass().getName(),
                        sent.getClass().getName(),
                        other.getClass().getName(),
                        isRaw
                            ? "name the type arguments in the handler's parameter, or with JdbcTasks.Builder.payloadType"
                            : "a kind has one type, so give this one a record of its own");
    for (RecordComponent component : sent.getClass().getRecordComponents()) {
      String change =
          isGeneric(component)
              ? first(valueOf(component, sent), valueOf(component, arrived), isRaw, check)
              : null;
      if (change != null) {
        return change;
      }
    }
    return null;
  }

  private static boolean isGeneric(RecordComponent component) {
    List<String> words = List.of(component.getGenericType().getTypeName().split("[<>,\\[ ]"));
    return Arrays.stream(component.getDeclaringRecord().getTypeParameters())
        .anyMatch(variable -> words.contains(variable.getName()));
  }

  private static boolean areAlike(Object one, Object other) {
    return Stream.of(List.class, Set.class, Map.class)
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
}

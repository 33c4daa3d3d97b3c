package io.escapement.tasks;

import io.escapement.dispatcher.BundledJson;
import io.escapement.ledger.Texts;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The JSON of one kind's records. What is written is read back, so that a mistake shows before the
 * task is due. Thread-safe.
 *
 * @param <T> the record
 */
final class Payloads<T extends Record> {

  private static final Logger LOG = LoggerFactory.getLogger(Payloads.class);

  private final Class<T> type;
  private final Type fullType;
  private final PayloadCodec codec;
  private final @Nullable JsonMapping jackson;
  private final Set<String> warned = ConcurrentHashMap.newKeySet();
  private volatile boolean handledHere;
  private volatile boolean readElsewhere;

  /** {@code handledAs} is null unless this application's handler is known to read that type. */
  Payloads(Class<T> type, @Nullable Type handledAs, PayloadCodec codec) {
    this.type = type;
    this.fullType = Objects.requireNonNullElse(handledAs, type);
    this.handledHere = handledAs != null;
    this.codec = codec;
    this.jackson = JsonMapping.of(codec);
  }

  void handledHere() {
    handledHere = true;
  }

  T read(byte[] json) {
    if (json.length == 0) {
      throw new UnreadablePayloadException(type, "it is empty", null);
    }
    T task;
    try {
      task =
          fullType instanceof ParameterizedType generic
              ? type.cast(codec.readGeneric(json, generic))
              : codec.read(json, type);
    } catch (IOException | RuntimeException e) {
      throw new UnreadablePayloadException(type, Texts.oneLine(e), e);
    }
    if (task == null) {
      throw new UnreadablePayloadException(type, "it is null", null);
    }
    return task;
  }

  /**
   * Writes a record, unless its handler could not read it.
   *
   * @param isReadElsewhere asked only then: whether another program reads the JSON, which may
   *     succeed with types of its own
   */
  byte[] write(Record task, BooleanSupplier isReadElsewhere) {
    byte[] json = json(task, false);
    if (readElsewhere && !handledHere) {
      return json;
    }
    T back;
    try {
      back = read(json);
    } catch (UnreadablePayloadException e) {
      refuse(
          e.getMessage() + "; change the record, or tell the JSON mapper how to read it",
          e,
          isReadElsewhere);
      return json;
    }
    if (back.equals(task)) {
      return json;
    }
    // Programs in other languages can't read a region after a time.
    if (handledHere && jackson != null) {
      json = withZones(task, json);
      back = read(json);
    }
    String moved = RecordChanges.movedTime(task, back);
    if (moved != null) {
      warnOnce("time", moved + "; let its JSON keep the offset, or use an Instant or a LocalDate");
    }
    String lost = RecordChanges.lostValue(task, back);
    if (lost != null) {
      // Not refused: a handler may expect a map, and convert it itself.
      warnOnce("type", lost);
    }
    String retyped =
        fullType instanceof ParameterizedType ? RecordChanges.otherRecord(task, back) : null;
    if (retyped != null) {
      refuse(retyped, null, isReadElsewhere);
    }
    return json;
  }

  private void refuse(String fault, @Nullable Throwable cause, BooleanSupplier isReadElsewhere) {
    if (handledHere || !isReadElsewhere.getAsBoolean()) {
      throw new IllegalArgumentException("the task would fail when it is due: " + fault, cause);
    }
    readElsewhere = true;
    warnOnce("fault", "its tasks fail if their handler uses this record: " + fault);
  }

  /** What a provider gets is for the application to choose, so it is not warned of. */
  private void warnOnce(String cause, String message) {
    TaskKind kind = type.getAnnotation(TaskKind.class);
    if ((handledHere || kind == null || kind.channel().isEmpty()) && warned.add(cause)) {
      LOG.warn("{}: {} (logged once for this kind)", type.getName(), message);
    }
  }

  /**
   * Returns the usual JSON if a pattern or a serializer of the application can't read the other.
   */
  private byte[] withZones(Record task, byte[] usual) {
    try {
      byte[] json = json(task, true);
      var _ = read(json);
      return json;
    } catch (IllegalArgumentException | UnreadablePayloadException e) {
      return usual;
    }
  }

  private byte[] json(Record task, boolean withZones) {
    try {
      return withZones && jackson != null ? jackson.write(task, true) : codec.write(task);
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException(
          type.getName() + " can't be written as JSON: " + Texts.oneLine(e), e);
    }
  }

  /**
   * Compares as JSON trees and as records. Trees ignore the order of members. Records also ignore
   * the order in sets, but compare arrays by identity. A task may have been stored with or without
   * its zones, so both forms count.
   */
  boolean isSame(Record task, byte[] stored) {
    try {
      byte[] usual = json(task, false);
      if (Arrays.equals(usual, stored) || BundledJson.same(usual, stored)) {
        return true;
      }
      if (jackson == null) {
        return read(usual).equals(read(stored));
      }
      byte[] zoned = withZones(task, usual);
      return BundledJson.same(zoned, stored)
          || read(zoned).equals(read(stored))
          || Objects.equals(
              jackson.read(usual, fullType, false), jackson.read(stored, fullType, false));
    } catch (IOException | RuntimeException unreadable) {
      return false;
    }
  }
}

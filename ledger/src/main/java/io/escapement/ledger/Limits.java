package io.escapement.ledger;

import java.time.Duration;

/**
 * Limits on requests and observations, in UTF-8 bytes where they concern text. The schema checks
 * them too.
 */
public final class Limits {

  public static final int NAMESPACE_BYTES = 1024;
  public static final int ID_BYTES = 512;
  public static final int SUBJECT_BYTES = 1024;

  /** A tenant can be part of the name of a topic. */
  public static final int TENANT_BYTES = 128;

  public static final int KIND_BYTES = 255;
  public static final int CONTENT_TYPE_BYTES = 255;
  public static final int ATTRIBUTE_BYTES = 1024;

  /** Of a result that is written as JSON, or published. A handler's own bytes have no limit. */
  public static final int RESULT_BYTES = 262_144;

  /** Longer reasons and details are cut, with a mark. */
  public static final int DETAIL_BYTES = 4096;

  /** Longer ids from providers are cut, with a mark. */
  public static final int MESSAGE_ID_BYTES = 512;

  /** The longest wait that a provider may ask for. */
  public static final Duration LONGEST_WAIT = Duration.ofDays(7);

  public static final Duration FURTHEST_DUE = Duration.ofDays(36_500);
  public static final int MAX_ATTEMPTS = 1_000;

  /** Sources that start like this are reserved for requests that the ledger creates. */
  public static final String RESERVED_NAMESPACE = "escapement:";

  private Limits() {}
}

package io.escapement.event;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Classifies content types. Letter case and parameters do not matter. */
public final class MediaTypes {

  public static final String JSON = "application/json";

  private MediaTypes() {}

  /** The type and subtype, in lower case. */
  public static String of(String contentType) {
    int parameters = contentType.indexOf(';');
    String type = parameters < 0 ? contentType : contentType.substring(0, parameters);
    return type.trim().toLowerCase(Locale.ROOT);
  }

  /** Whether a value of this type is a whole JSON event: the structured mode. */
  public static boolean isJsonEvent(@Nullable String contentType) {
    return contentType != null && of(contentType).startsWith(JsonEvent.CONTENT_TYPE);
  }

  public static boolean isJson(String contentType) {
    String type = of(contentType);
    return type.endsWith("/json") || type.endsWith("+json");
  }
}

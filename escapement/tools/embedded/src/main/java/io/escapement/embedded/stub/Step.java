package io.escapement.embedded.stub;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * What the stub does with one call or one query: {@code action} or {@code action:argument} in a
 * script.
 *
 * @param argument {@link #NO_ARGUMENT} if none was given
 */
record Step<A extends Enum<A> & Step.Action>(A action, int argument) {

  static final int NO_ARGUMENT = -1;

  private static final int MAX_QUOTED = 60;

  interface Action {

    /** The constant's name, which also determines how a script writes the action. */
    String name();

    Argument argument();

    default String text() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  enum CallAction implements Action {
    ACCEPT(true, Argument.NONE),
    ACCEPT_DELAY(true, Argument.MILLIS),
    ACCEPT_HANG(true, Argument.NONE),
    ACCEPT_DROP(true, Argument.NONE),
    ACCEPT_STATUS(true, Argument.STATUS),
    FORGET(true, Argument.NONE),
    HUGE(true, Argument.NONE),
    HANG(false, Argument.NONE),
    DROP(false, Argument.NONE),
    REFUSE(false, Argument.RETRY_AFTER),
    REJECT(false, Argument.NONE),
    STATUS(false, Argument.STATUS);

    private final boolean accepts;
    private final Argument argument;

    CallAction(boolean accepts, Argument argument) {
      this.accepts = accepts;
      this.argument = argument;
    }

    /** Whether the message is accepted, whatever the response says. */
    boolean accepts() {
      return accepts;
    }

    @Override
    public Argument argument() {
      return argument;
    }
  }

  enum QueryAction implements Action {
    FIND,
    NOT_FOUND,
    FAIL,
    HANG,
    DROP,
    STATUS;

    @Override
    public Argument argument() {
      return this == STATUS ? Argument.STATUS : Argument.NONE;
    }
  }

  /** The whole number that an action takes, and its bounds. */
  enum Argument {
    NONE("", 0, NO_ARGUMENT, true),
    STATUS("code", 200, 599, false),
    MILLIS("millis", 0, 600_000, false),
    RETRY_AFTER("seconds", 0, 86_400, true);

    private final String unit;
    private final int min;
    private final int max;
    private final boolean optional;

    Argument(String unit, int min, int max, boolean optional) {
      this.unit = unit;
      this.min = min;
      this.max = max;
      this.optional = optional;
    }

    /** Returns {@link #NO_ARGUMENT} if the text is not a number within the bounds. */
    private int parse(String text) {
      try {
        int number = Integer.parseInt(text);
        return number < min || number > max ? NO_ARGUMENT : number;
      } catch (NumberFormatException e) {
        return NO_ARGUMENT;
      }
    }

    private String usage(String action) {
      if (this == NONE) {
        return action;
      }
      String full = action + ":<" + unit + " " + min + "-" + max + ">";
      return optional ? action + ", " + full : full;
    }
  }

  static <A extends Enum<A> & Action> Step<A> of(A action) {
    return new Step<>(action, NO_ARGUMENT);
  }

  /**
   * Parses a step.
   *
   * @param what "call" or "query", for the error
   * @throws RequestException that quotes the step and lists the valid ones
   */
  static <A extends Enum<A> & Action> Step<A> parse(Class<A> actions, String what, String text) {
    int colon = text.indexOf(':');
    String name = colon < 0 ? text : text.substring(0, colon);
    for (A action : actions.getEnumConstants()) {
      if (action.text().equals(name)) {
        if (colon < 0 && action.argument().optional) {
          return of(action);
        }
        int argument = colon < 0 ? NO_ARGUMENT : action.argument().parse(text.substring(colon + 1));
        if (argument != NO_ARGUMENT) {
          return new Step<>(action, argument);
        }
      }
    }
    String valid =
        Arrays.stream(actions.getEnumConstants())
            .map(action -> action.argument().usage(action.text()))
            .collect(Collectors.joining(", "));
    throw new RequestException(
        400, "unknown " + what + " step '" + quotable(text) + "'; use one of: " + valid);
  }

  /** Makes text of a request fit into one line. */
  static String quotable(String text) {
    String cut = text.length() > MAX_QUOTED ? text.substring(0, MAX_QUOTED) + "…" : text;
    return cut.replaceAll("\\p{Cntrl}", "?");
  }
}

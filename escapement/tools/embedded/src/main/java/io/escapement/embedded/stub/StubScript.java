package io.escapement.embedded.stub;

import java.util.List;

/**
 * A reference's steps: one for each call and one for each query, in order. After the last step,
 * calls are accepted, and queries find what was accepted.
 *
 * @param calls steps such as {@code accept-hang} or {@code refuse:2}, at most 1,000
 * @param queries steps such as {@code find} or {@code fail}, at most 1,000
 */
public record StubScript(List<String> calls, List<String> queries) {

  public StubScript {
    calls = List.copyOf(calls);
    queries = List.copyOf(queries);
  }

  public static StubScript calls(String... steps) {
    return new StubScript(List.of(steps), List.of());
  }
}

package io.escapement.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.Prelude;
import io.escapement.ledger.wake.WakeUps;
import java.lang.reflect.Method;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServerClassLoaderTest {

  /** A type that both loaders define would fail the first call that passes it. */
  @Test
  void theTypesOfWakeUpsAndOffersAreShared() {
    Pattern ownType = Pattern.compile("io\\.escapement(\\.[a-z]+)*\\.[A-Z][\\w$]*");
    List<String> types =
        Stream.of(WakeUps.class, Prelude.class)
            .flatMap(type -> Stream.of(type.getMethods()))
            .map(Method::toGenericString)
            .flatMap(signature -> ownType.matcher(signature).results())
            .map(MatchResult::group)
            .toList();

    assertThat(types)
        .contains(Prelude.class.getName())
        .allMatch(ServerClassLoader.SHARED.asMatchPredicate());
  }
}

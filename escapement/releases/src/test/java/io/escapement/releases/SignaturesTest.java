package io.escapement.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The controls: each kind of incompatible change is found, and compatible ones pass. */
class SignaturesTest {

  @TempDir private Path scratch;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          public class A {} | class A {} | is gone
          public class A { public class B {} } | public class A {} | A.B is gone
          public class A {} | public class A { public A(int i) {} } | lost: public <init>()
          public class A {} | public final class A {} | gained: final type
          public class A {} | public abstract class A {} | gained: abstract type
          public class A implements Cloneable {} | public class A {} | lost: extends
          public class A { public void m() {} } | public class A { void m() {} } | lost: public m()
          public class A { public void m() {} } | public class A { public static void m() {} } | lost: public m()
          public class A { public void m() {} } | public class A { public final void m() {} } | gained: final m()
          public interface A { int N = 1; } | public interface A { int N = 2; } | N: int = 1
          public interface A { void m(int i); } | public interface A { void m(long i); } | lost: public m(int)
          public interface A { void m(int... i); } | public interface A { void m(int[] i); } | lost: public m(int...)
          public interface A { Class<A> m(); } | public interface A { Class<?> m(); } | lost: public m()
          public interface A { void m() throws Exception; } | public interface A { void m(); } | throws java.lang.Exception
          public interface A {} | public interface A { void m(); } | gained: abstract m()
          public interface A {} | public interface A extends Runnable {} | gained: abstract run()
          public interface A { default void m() {} } | public interface A { void m(); } | gained: abstract m()
          public interface A {} | public sealed interface A { record B() implements A {} } | gained: sealed type
          public sealed interface A { non-sealed interface B extends A {} } | public sealed interface A { void m(); non-sealed interface B extends A {} } | A.B gained: abstract m()
          public sealed interface A { record B() implements A {} } | public sealed interface A { record B() implements A {} record C() implements A {} } | gained: permits
          public @interface A {} | public @interface A { int m(); } | gained: abstract m()
          public enum A { X } | public enum A { X, Y } | gained: constant Y
          public record A(int x) {} | public record A(int x, int y) { public A(int x) { this(x, 0); } } | lost: is public record(x)
          """)
  void anIncompatibleChangeIsFound(String before, String after, String finding) throws IOException {
    assertThat(breaks(before, after)).anyMatch(line -> line.contains(finding));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          public @interface A {} | public @interface A { int m() default 0; }
          public final class A { void hidden() {} } | public class A { public A() {} public A(int i) {} public void m() {} }
          public interface A { void m(); } | @Deprecated public interface A { default void m() {} default void n() {} }
          public interface A {} | public interface A extends AutoCloseable { default void close() {} }
          """)
  void aCompatibleChangePasses(String before, String after) throws IOException {
    assertThat(breaks(before, after)).isEmpty();
  }

  @Test
  void aPackageThatWasNotBuiltIsNotRecordedAsEmpty() {
    assertThatThrownBy(() -> new Signatures(scratch.toString()).list(List.of("io.escapement.api")))
        .hasMessageContaining("io.escapement.api is not in the build");
  }

  private List<String> breaks(String before, String after) throws IOException {
    return compile("after", after)
        .breaks(compile("before", before).list(List.of("io.escapement.sample")));
  }

  private Signatures compile(String name, String source) throws IOException {
    Path file =
        Files.writeString(scratch.resolve("A.java"), "package io.escapement.sample; " + source);
    String classes = scratch.resolve(name).toString();
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null, null, null, "-proc:none", "-cp", classes, "-d", classes, file.toString()))
        .isZero();
    return new Signatures(classes);
  }
}

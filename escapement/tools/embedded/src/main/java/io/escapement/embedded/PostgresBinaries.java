package io.escapement.embedded;

import io.escapement.embedded.EmbeddedStartException.Reason;
import io.zonky.test.db.postgres.embedded.PgBinaryResolver;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * The builds of PostgreSQL on the class path. All are shipped, because the archive and the test kit
 * are built on one platform and used on others.
 */
enum PostgresBinaries implements PgBinaryResolver {
  LINUX_X86_64("/postgres-linux-x86_64.txz"),
  LINUX_ARM64("/postgres-linux-arm_64.txz"),
  /** Despite the name, these are universal binaries for x86-64 and ARM. */
  MACOS("/postgres-darwin-x86_64.txz");

  private final String resource;

  PostgresBinaries(String resource) {
    this.resource = resource;
  }

  /** Throws an {@link EmbeddedStartException} if none runs here. */
  static PostgresBinaries forThisMachine() {
    return select(
        System.getProperty("os.name"),
        System.getProperty("os.arch"),
        file -> Files.exists(Path.of(file)));
  }

  static PostgresBinaries select(String system, String architecture, Predicate<String> fileExists) {
    boolean x86 = architecture.equals("amd64") || architecture.equals("x86_64");
    boolean arm = architecture.equals("aarch64");
    if (system.startsWith("Mac") && (x86 || arm)) {
      return MACOS;
    }
    if (!system.equals("Linux") || !(x86 || arm)) {
      throw unsupported(system + " (" + architecture + ")");
    }
    // The binaries need glibc's loader, which Alpine does not have.
    if (!fileExists.test(x86 ? "/lib64/ld-linux-x86-64.so.2" : "/lib/ld-linux-aarch64.so.1")) {
      throw unsupported("Linux without glibc");
    }
    return x86 ? LINUX_X86_64 : LINUX_ARM64;
  }

  @Override
  public InputStream getPgBinary(String system, String architecture) {
    return Objects.requireNonNull(
        PostgresBinaries.class.getResourceAsStream(resource),
        resource + " is not on the class path");
  }

  private static EmbeddedStartException unsupported(String platform) {
    return new EmbeddedStartException(
        Reason.SERVER_FAILED,
        "the embedded PostgreSQL does not run on "
            + platform
            + "; use Docker Compose or your own servers (docs/reference/deployment.md), and in tests"
            + " -Descapement-test.servers=containers");
  }
}

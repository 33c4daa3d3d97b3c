package io.escapement.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.cli.Main;
import io.escapement.config.ConfigLoader;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.Map;
import java.util.function.ToIntFunction;

/**
 * The program in a {@link WarmProcess}. It runs a command of Escapement for each settings file that
 * it reads from standard input; SIGTERM ends only the command. {@link ReleasedVersion} loads this
 * class without the others of its package.
 */
final class RepeatedCommand {

  static final String RUN = "run with: ";
  static final String ENDED = "ended";
  static final String HEAP = "live heap: ";
  static final String COMPILED = "compiled for: ";

  private RepeatedCommand() {}

  public static void main(String[] arguments) {
    serve(variables -> Main.run(new Main.Terminal(System.out, System.err), variables, arguments));
  }

  /** The command gets its environment, and returns its exit code. */
  static void serve(ToIntFunction<Map<String, String>> command) {
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .forEach(request -> answer(request, command));
  }

  private static void answer(String request, ToIntFunction<Map<String, String>> command) {
    if (request.equals(HEAP)) {
      MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
      memory.gc();
      System.out.println(HEAP + memory.getHeapMemoryUsage().getUsed());
    } else if (request.equals(COMPILED)) {
      System.out.println(
          COMPILED + ManagementFactory.getCompilationMXBean().getTotalCompilationTime());
    } else {
      Thread.ofPlatform().start(() -> run(request.substring(RUN.length()), command));
    }
  }

  private static void run(String file, ToIntFunction<Map<String, String>> command) {
    int code = 1;
    try {
      code = command.applyAsInt(Map.of(ConfigLoader.FILE_VARIABLE, file));
    } catch (RuntimeException | Error e) {
      e.printStackTrace(System.err);
    }
    if (code != 0) {
      System.exit(code);
    }
    System.out.println(ENDED);
  }
}

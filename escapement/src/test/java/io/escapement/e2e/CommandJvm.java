package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.cli.Main;
import io.escapement.e2e.Distribution.Result;
import io.escapement.embedded.JavaProcess;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A JVM on the slim distribution's jars that runs one short command after the other. Most of such a
 * command's time would go into loading classes. The tests' own JVM can't run it, because a command
 * takes over logging and signals.
 */
public final class CommandJvm {

  private record Call(Map<String, String> environment, List<String> arguments) {}

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String RESULT = "result ";
  private static final Deque<JavaProcess> IDLE = new ConcurrentLinkedDeque<>();

  private CommandJvm() {}

  /** Thread-safe: starts another JVM if all are busy. They end with this one. */
  public static Result call(Distribution slim, Map<String, String> environment, String... arguments)
      throws IOException {
    JavaProcess jvm = IDLE.poll();
    if (jvm == null) {
      List<Path> classPath =
          List.of(
              slim.home().resolve("app/*"),
              slim.home().resolve("lib/*"),
              Path.of("target/test-classes"));
      jvm = JavaProcess.on(classPath, CommandJvm.class.getName()).start();
    }
    jvm.send(JSON.writeValueAsString(new Call(environment, List.of(arguments))));
    String answer = jvm.awaitLine(line -> line.startsWith(RESULT));
    IDLE.push(jvm);
    return JSON.readValue(answer.substring(RESULT.length()), Result.class);
  }

  public static void main(String[] unused) throws IOException {
    PrintStream parent = new PrintStream(System.out, true, UTF_8);
    BufferedReader calls = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = calls.readLine(); line != null; line = calls.readLine()) {
      parent.println(RESULT + JSON.writeValueAsString(run(JSON.readValue(line, Call.class))));
    }
  }

  private static Result run(Call call) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    System.setOut(new PrintStream(out, true, UTF_8));
    System.setErr(new PrintStream(err, true, UTF_8));
    int exit =
        Main.run(
            new Main.Terminal(System.out, System.err),
            call.environment(),
            call.arguments().toArray(String[]::new));
    return new Result(exit, out.toString(UTF_8), err.toString(UTF_8));
  }
}

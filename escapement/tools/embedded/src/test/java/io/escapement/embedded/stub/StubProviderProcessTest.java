package io.escapement.embedded.stub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.embedded.JavaProcess;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stub as a process, and the client for it. */
@Tag("long")
class StubProviderProcessTest {

  @Test
  void aTestScriptsCountsAndForgetsThroughItsClient() throws Exception {
    try (StubProcess stub = StubProcess.start();
        Caller caller = new Caller(stub.url().toString())) {
      stub.script("a b/c+", List.of("refuse"), List.of("fail"));
      assertThat(caller.call("a b/c+").statusCode()).isEqualTo(503);
      assertThat(caller.query("a%20b%2Fc+").statusCode()).isEqualTo(500);
      assertThat(caller.call("a b/c+").statusCode()).isEqualTo(202);
      stub.forget();
      assertThat(caller.call("a b/c+").statusCode()).isEqualTo(202);
      StubCounts counts = stub.counts("a b/c+");
      assertThat(counts).isEqualTo(new StubCounts(3, 1, 2, 0, counts.bodySha256()));
      assertThat(counts.bodySha256()).hasSize(64);
      assertThat(stub.counts("never")).isEqualTo(new StubCounts(0, 0, 0, 0, null));
      stub.defaultScript(List.of("reject"), List.of());
      assertThat(caller.call("new").statusCode()).isEqualTo(400);
      assertThat(stub.all()).containsOnlyKeys("a b/c+", "new");
      stub.reset();
      assertThat(stub.all()).isEmpty();
    }
  }

  @Test
  void thousandsOfScriptsAreSetAndCountedAtOnce() throws Exception {
    Map<String, StubScript> scripts = new HashMap<>();
    for (int i = 0; i < 25_000; i++) {
      scripts.put("r" + i, StubScript.calls("refuse", "accept-hang"));
    }
    try (StubProcess stub = StubProcess.start();
        Caller caller = new Caller(stub.url().toString())) {
      stub.scripts(scripts);
      assertThat(caller.call("r24999").statusCode()).isEqualTo(503);
      assertThat(stub.all()).hasSize(25_000).containsKeys("r0", "r12345");
    }
  }

  @Test
  void aBadScriptIsToldInTheStubsWords() {
    try (StubProcess stub = StubProcess.start()) {
      assertThatThrownBy(() -> stub.script("a", List.of("explode"), List.of()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith("unknown call step 'explode'; use one of: accept, ");
    }
  }

  @Test
  void itsEndIsTheEndOfTheProcess() {
    StubProcess stub = StubProcess.start();
    ProcessHandle process = stub.handle();
    stub.close();
    assertThat(process.isAlive()).isFalse();
  }

  @Test
  void aTakenPortIsToldInOneLine() {
    try (StubProvider other = StubProvider.start(StubProvider.Config.ephemeral())) {
      int port = other.port();
      assertThatThrownBy(() -> StubProvider.start(new StubProvider.Config("127.0.0.1", port, null)))
          .isInstanceOf(StubStartException.class)
          .hasMessageStartingWith("--port: can't listen on 127.0.0.1:" + port)
          .hasMessageEndingWith("; choose another port, or 0 for any free one");
    }
  }

  @Test
  void argumentsThatCannotBeUsedAreToldInOneLine() {
    assertThatThrownBy(() -> StubProvider.start(new StubProvider.Config("127.0.0.1", 65_536, null)))
        .isInstanceOf(StubStartException.class)
        .hasMessage("--port is 65536; it must be from 0 (any free port) to 65535");
    assertThatThrownBy(() -> StubProvider.start(new StubProvider.Config("192.0.2.1", 0, null)))
        .isInstanceOf(StubStartException.class)
        .hasMessage("--host: 192.0.2.1 is not an address of this machine");
  }

  /** Starts a process that starts a stub, and kills it. */
  @Test
  void itEndsWhenTheProcessThatStartedItIsKilled() throws Exception {
    try (JavaProcess parent = JavaProcess.of(Parent.class).start()) {
      long pid = Long.parseLong(parent.awaitLine(line -> line.matches("\\d+")));
      ProcessHandle stub = ProcessHandle.of(pid).orElseThrow();
      assertThat(stub.isAlive()).isTrue();
      parent.kill();
      stub.onExit().get(60, TimeUnit.SECONDS);
    }
  }

  /** Starts a stub, tells its process, and waits for the end. */
  static final class Parent {
    private Parent() {}

    public static void main(String[] arguments) throws InterruptedException {
      System.out.println(StubProcess.start().handle().pid());
      Thread.currentThread().join();
    }
  }
}

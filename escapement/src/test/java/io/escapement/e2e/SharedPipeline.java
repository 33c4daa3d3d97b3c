package io.escapement.e2e;

import io.escapement.assembly.Assembly;
import io.escapement.ledger.ScratchDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * One running installation for the tests that break nothing: ingest, the relay, a dispatcher with
 * the demo's handlers, and the views. Other tests use it at the same time, so each takes a tenant,
 * a source or a kind of its own, and reads only its own rows and records.
 *
 * <p>It runs while any of its classes does, because idle parts use CPU time too. Give them all
 * {@code @Order(SharedPipeline.ORDER)}, so that they follow each other.
 */
final class SharedPipeline implements BeforeAllCallback, AfterAllCallback {

  static final int ORDER = 6;

  private static int classes;
  private static TestServers servers;
  private static Pipeline pipeline;

  /** For a class that has {@code @ExtendWith(SharedPipeline.class)}. */
  static synchronized Pipeline get() {
    return pipeline;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    acquire();
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    release();
  }

  private static synchronized void acquire() throws Exception {
    // JUnit calls afterAll() even if this fails.
    classes++;
    if (pipeline == null) {
      try {
        start();
      } catch (Exception | AssertionError e) {
        close();
        throw e;
      }
    }
  }

  private static void start() throws Exception {
    servers = TestServers.start();
    pipeline =
        Pipeline.createWithoutProcesses(
            servers, "shared", ScratchDirectory.create("shared").deleteAtExit());
    pipeline.execute(
        Files.readString(Path.of("tools/demo/src/main/resources/io/escapement/demo/demo.sql")));
    pipeline.execute(
        """
      select escapement.define_kind(name, p_backoff_base => '100 ms', p_backoff_cap => '1 s',
          p_publish_result => true)
      from unnest('{demo.reminder.send,demo.invoice.issue,demo.booking.close}'::text[]) name;
      select escapement.define_kafka_channel('kafka', '{%s.user.*}')"""
            .formatted(pipeline.topics().prefix()));
    pipeline.startInThisJvm(Assembly::startViews);
    pipeline.startInThisJvm(Assembly::startRelay);
    pipeline.startInThisJvm(Assembly::startDispatcher);
    pipeline.startInThisJvm(Assembly::startIngest);
  }

  private static synchronized void release() throws Exception {
    if (--classes == 0 && pipeline != null) {
      try {
        pipeline.assertAuditFindsNothing();
      } finally {
        close();
      }
    }
  }

  private static void close() throws Exception {
    AutoCloseable[] running = {pipeline, servers};
    pipeline = null;
    servers = null;
    CloseAll.of(running);
  }
}

package io.escapement.demo;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.assembly.Monitoring;
import java.security.NoSuchAlgorithmException;
import java.sql.DriverManager;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Initializes the libraries that the parts need, while PostgreSQL creates its files and the ledger
 * on one core. It only saves time.
 */
final class Preload {

  private static final Logger LOG = LoggerFactory.getLogger(Preload.class);

  private Preload() {}

  static void start() {
    Thread.ofPlatform().daemon().name("preload").start(Preload::run);
  }

  private static void run() {
    try {
      DriverManager.getDrivers();
      new ObjectMapper();
      SSLContext.getDefault();
      Monitoring.preload();
    } catch (NoSuchAlgorithmException | RuntimeException e) {
      LOG.debug("a library was not preloaded; the part that needs it reports why", e);
    }
  }
}

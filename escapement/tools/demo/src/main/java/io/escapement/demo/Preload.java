package io.escapement.demo;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.assembly.Assembly;
import io.escapement.assembly.Monitoring;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.ledger.Ledger;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads what the parts need, while PostgreSQL creates its files and the ledger on one core. It only
 * saves time.
 */
final class Preload {

  private static final Logger LOG = LoggerFactory.getLogger(Preload.class);

  private Preload() {}

  static void start() {
    Thread.ofPlatform().daemon().name("preload").start(Preload::run);
  }

  /** In the order in which the start needs them. */
  private static void run() {
    try {
      Class.forName("org.postgresql.Driver");
      linkJarOf(Ledger.class);
      new ObjectMapper();
      SSLContext.getDefault();
      linkJarOf(Assembly.class);
      linkJarOf(Dispatcher.class);
      Monitoring.preload();
    } catch (IOException
        | URISyntaxException
        | ClassNotFoundException
        | NoSuchAlgorithmException
        | RuntimeException
        | LinkageError e) {
      LOG.debug("preloading failed; the start continues without it", e);
    }
  }

  /** Runs none of the classes' code. */
  private static void linkJarOf(Class<?> member)
      throws IOException, URISyntaxException, ClassNotFoundException {
    File file = new File(member.getProtectionDomain().getCodeSource().getLocation().toURI());
    try (JarFile jar = new JarFile(file)) {
      for (JarEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().endsWith(".class")) {
          String name = entry.getName().replace(".class", "").replace('/', '.');
          // Reflection makes the JVM verify the class, which takes longer than loading it.
          var _ = Class.forName(name, false, member.getClassLoader()).getDeclaredConstructors();
        }
      }
    }
  }
}

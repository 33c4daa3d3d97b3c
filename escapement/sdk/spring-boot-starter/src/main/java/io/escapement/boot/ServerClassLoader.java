package io.escapement.boot;

import io.escapement.config.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * Loads the jars inside {@code escapement-server}. Debezium needs its own versions of Kafka,
 * Jackson and the JDBC driver, and the application must not see them.
 *
 * <p>A class that only the application has, such as a login plugin that a setting names, is defined
 * here a second time, so that it implements the interfaces of these versions.
 */
final class ServerClassLoader extends ClassLoader {
  private static final ClassLoader APPLICATION = ServerClassLoader.class.getClassLoader();

  /**
   * Logs, meters, wake-ups, and the types that Kafka passes to SASL providers, of which a JVM has
   * one set.
   */
  static final Pattern SHARED =
      Pattern.compile(
          "(org.slf4j|io.micrometer)\\..*|org.apache.kafka.common.security.\\w+.(AuthenticateCallbackHandler"
              + "|SaslExtensions|(Sasl|Scram)ExtensionsCallback|OAuthBearerToken(Callback)?)"
              + "|io.escapement.ledger.(wake.WakeUps|Prelude)");

  /** One per JVM. The JDBC driver registers itself, so a loader is never garbage-collected. */
  private static @Nullable ServerClassLoader instance;

  static {
    registerAsParallelCapable();
  }

  private final List<JarFile> jars;

  private ServerClassLoader(List<JarFile> jars) {
    // Log4j finds the application's configuration through the parent.
    super("escapement-server", APPLICATION);
    this.jars = jars;
    // The version that the parts report.
    definePackage(
        "io.escapement.ledger",
        null,
        null,
        null,
        null,
        getClass().getPackage().getImplementationVersion(),
        null,
        null);
  }

  static synchronized ServerClassLoader get() {
    if (instance == null) {
      List<JarFile> jars = new ArrayList<>();
      try {
        for (Resource jar :
            new PathMatchingResourcePatternResolver(APPLICATION)
                .getResources("classpath*:io/escapement/server/*.jar")) {
          jars.add(open(jar));
        }
      } catch (IOException e) {
        throw new ConfigException(
            "escapement-server can't be unpacked ("
                + e
                + "); set java.io.tmpdir to a writable directory",
            e);
      }
      if (jars.isEmpty()) {
        throw new ConfigException(
            ApplicationServer.ENABLED
                + " is true; add the dependency io.escapement:escapement-server");
      }
      instance = new ServerClassLoader(jars);
    }
    return instance;
  }

  /** The copy is deleted as it is opened, so a killed process leaves nothing behind. */
  private static JarFile open(Resource jar) throws IOException {
    Path copy = Files.createTempFile("escapement-server", ".jar");
    try (InputStream in = jar.getInputStream();
        OutputStream out = Files.newOutputStream(copy)) {
      in.transferTo(out);
    }
    return new JarFile(
        copy.toFile(), false, ZipFile.OPEN_READ | ZipFile.OPEN_DELETE, Runtime.version());
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      try {
        return loaded == null ? getPlatformClassLoader().loadClass(name) : loaded;
      } catch (ClassNotFoundException notOfTheJdk) {
        return findClass(name);
      }
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    if (SHARED.matcher(name).matches()) {
      return APPLICATION.loadClass(name);
    }
    URL file = getResource(name.replace('.', '/') + ".class");
    if (file == null) {
      throw new ClassNotFoundException(name);
    }
    try (InputStream in = file.openStream()) {
      byte[] code = in.readAllBytes();
      return defineClass(name, code, 0, code.length, getClass().getProtectionDomain());
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  @Override
  public @Nullable URL getResource(String name) {
    List<URL> own = bundled(name);
    return own.isEmpty() ? APPLICATION.getResource(name) : own.getFirst();
  }

  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    List<URL> own = bundled(name);
    return own.isEmpty() ? APPLICATION.getResources(name) : Collections.enumeration(own);
  }

  private List<URL> bundled(String name) {
    List<URL> found = new ArrayList<>();
    for (JarFile jar : jars) {
      ZipEntry entry = jar.getEntry(name);
      if (entry != null) {
        try {
          found.add(
              URL.of(
                  URI.create("escapement:file:/" + jars.indexOf(jar) + "!/" + name),
                  new EntryHandler(jar, entry)));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    return found;
  }

  /** A {@code jar:} URL would open the deleted file again. */
  private static final class EntryHandler extends URLStreamHandler {
    private final JarFile jar;
    private final ZipEntry entry;

    EntryHandler(JarFile jar, ZipEntry entry) {
      this.jar = jar;
      this.entry = entry;
    }

    @Override
    protected URLConnection openConnection(URL address) throws IOException {
      return new JarURLConnection(address) {
        @Override
        public JarFile getJarFile() {
          return jar;
        }

        // Tells callers not to close the jar.
        @Override
        public boolean getUseCaches() {
          return true;
        }

        @Override
        public void connect() {}

        @Override
        public InputStream getInputStream() throws IOException {
          return jar.getInputStream(entry);
        }
      };
    }
  }
}

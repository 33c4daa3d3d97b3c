package io.escapement.ledger;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.internals.SecurityUtils;

/**
 * Reads the table of ACLs in {@code docs/reference/access.md}, so that tests grant what users
 * grant.
 */
public final class DocumentedAcls {

  private static final List<String> SERVER = List.of("ingest", "relay", "dispatch", "views");

  private DocumentedAcls() {}

  /**
   * Returns one ACL for each name and operation.
   *
   * @param who the table's first column, or {@code server}
   * @param principal for example {@code User:relay}
   * @param prefix the value of {@code topics.prefix}
   */
  public static List<AclBinding> of(String who, String principal, String prefix) {
    List<String> wanted = who.equals("server") ? SERVER : List.of(who);
    List<AclBinding> acls = new ArrayList<>();
    for (List<String> row : rows()) {
      if (!wanted.contains(row.get(0))) {
        continue;
      }
      for (String name : split(row.get(2), ",")) {
        for (String operation : split(row.get(3), ",")) {
          acls.add(
              new AclBinding(
                  pattern(row.get(1), name.replace("`", ""), prefix),
                  new AccessControlEntry(
                      principal,
                      "*",
                      SecurityUtils.operation(operation),
                      AclPermissionType.ALLOW)));
        }
      }
    }
    if (acls.isEmpty()) {
      throw new IllegalArgumentException("docs/reference/access.md has no ACLs for " + who);
    }
    return acls.stream().distinct().toList();
  }

  /** Returns the values of the first column. */
  public static List<String> users() {
    return rows().stream().map(row -> row.get(0).replaceAll(" with .*", "")).distinct().toList();
  }

  private static ResourcePattern pattern(String resource, String name, String prefix) {
    ResourceType type = ResourceType.valueOf(resource.toUpperCase(Locale.ROOT).replace('-', '_'));
    String full = name.startsWith("P") ? prefix + name.substring(1) : name;
    return full.endsWith("*")
        ? new ResourcePattern(type, full.substring(0, full.length() - 1), PatternType.PREFIXED)
        : new ResourcePattern(type, full, PatternType.LITERAL);
  }

  private static List<List<String>> rows() {
    try {
      return Files.readAllLines(document()).stream()
          .dropWhile(line -> !line.startsWith("| who | resource |"))
          .skip(2)
          .takeWhile(line -> line.startsWith("|"))
          .map(line -> split(line.substring(1), "\\|"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> split(String text, String separator) {
    return Arrays.stream(text.split(separator)).map(String::strip).toList();
  }

  /** Tests run in their module's directory. */
  private static Path document() {
    for (Path at = Path.of("").toAbsolutePath(); at != null; at = at.getParent()) {
      Path document = at.resolve("docs/reference/access.md");
      if (Files.exists(document)) {
        return document;
      }
    }
    throw new IllegalStateException("docs/reference/access.md is in no directory above this one");
  }
}

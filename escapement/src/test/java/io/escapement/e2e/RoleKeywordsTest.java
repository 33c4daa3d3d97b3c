package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Statements name their roles. Supabase's extension supautils, before 3.2.3, crashes the server if
 * a keyword stands for a role in {@code grant}, {@code revoke} or {@code alter role}.
 */
class RoleKeywordsTest {

  private static final Pattern KEYWORD_AS_ROLE =
      Pattern.compile(
          "\\b(to|from|role|user|group|admin|authorization|by)\\s+([\\w%$\"]+\\s*,\\s*)*(\"\\s*\\+\\s*\")?"
              + "(current_user|current_role|session_user)\\b"
              + "|['\"](current_user|current_role|session_user)['\"]",
          Pattern.CASE_INSENSITIVE);

  /** Such a statement has one of these; the pattern alone would take seconds. */
  private static final Pattern KEYWORD = Pattern.compile("(?i)_(user|role)\\b");

  @Test
  void noSourceScriptOrPageHasAKeywordInPlaceOfARole() throws IOException {
    List<Path> read = new ArrayList<>();
    List<String> found = new ArrayList<>();
    Files.walkFileTree(
        Path.of(".."),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes unused) {
            return directory
                        .getFileName()
                        .toString()
                        .matches("\\.(git|\\w+_cache)|target|node_modules|data")
                    || directory.endsWith("src/test")
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes unused)
              throws IOException {
            read.add(file.getFileName());
            String text = Files.readString(file, ISO_8859_1);
            if (KEYWORD.matcher(text).find()) {
              KEYWORD_AS_ROLE
                  .matcher(text)
                  .results()
                  .forEach(one -> found.add(file + ": " + one.group()));
            }
            return FileVisitResult.CONTINUE;
          }
        });

    assertThat(read).map(Path::toString).contains("LedgerRepair.java", "login.sql", "running.md");
    assertThat(found).as("pass the name, as in format('grant x to %I', current_user)").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "execute 'grant ' || r || ' to current_user'",
        "format('revoke %I from\n  SESSION_USER', p_login)",
        "grant owner to anna, current_role",
        "format('grant x to %s', 'current_user')",
        "grant x to %1$I, current_user",
        "alter role current_user login"
      })
  void eachFormIsFound(String statement) {
    assertThat(statement).containsPattern(KEYWORD).containsPattern(KEYWORD_AS_ROLE);
  }
}

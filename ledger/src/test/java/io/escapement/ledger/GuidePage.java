package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A page of the manual, so that tests run what users copy.
 *
 * @param name for example {@code guides/keys}
 */
public record GuidePage(String name) {

  /** A fenced block, without the indentation of its list item. */
  public record Block(String language, String text) {}

  /**
   * A command for a shell.
   *
   * @param output what the page shows after the command; empty if it shows nothing
   */
  public record Command(String text, String output) {

    /** Splits at spaces outside of double quotes. */
    public List<String> words() {
      return WORD.matcher(text).results().map(word -> word.group().replace("\"", "")).toList();
    }
  }

  private static final Path DOCS = findDocs(Path.of("").toAbsolutePath());
  private static final Pattern BLOCK = Pattern.compile("(?ms)^( *)```(\\w*)\n(.*?)^ *```");
  private static final Pattern WORD = Pattern.compile("\"[^\"]*\"|\\S+");

  private static Path findDocs(Path folder) {
    return Files.exists(folder.resolve("mvnw"))
        ? folder.resolve("docs")
        : findDocs(folder.getParent());
  }

  /** The start pages and the guides. */
  public static List<GuidePage> all() throws IOException {
    List<GuidePage> pages = new ArrayList<>();
    for (String folder : List.of("start", "guides")) {
      try (Stream<Path> files = Files.list(DOCS.resolve(folder))) {
        files
            .map(file -> folder + "/" + file.getFileName().toString().replace(".md", ""))
            .sorted()
            .forEach(name -> pages.add(new GuidePage(name)));
      }
    }
    return pages;
  }

  public String text() {
    try {
      return Files.readString(DOCS.resolve(name + ".md"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The text outside of fenced blocks. */
  public String prose() {
    return BLOCK.matcher(text()).replaceAll("");
  }

  public List<Block> blocks() {
    return BLOCK
        .matcher(text())
        .results()
        .map(block -> new Block(block.group(2), block.group(3).indent(-block.group(1).length())))
        .toList();
  }

  /** The only SQL block that contains this text. */
  public String sql(String part) {
    List<Block> found =
        blocks().stream()
            .filter(block -> block.language.equals("sql") && block.text.contains(part))
            .toList();
    assertThat(found).as("the SQL blocks of %s with '%s'", name, part).hasSize(1);
    return found.getFirst().text;
  }

  /** The lines of {@code sh} blocks, and those after a prompt in {@code console} blocks. */
  public List<Command> commands() {
    List<Command> commands = new ArrayList<>();
    for (Block block : blocks()) {
      String joined = block.text.replace("\\\n", "").replace("|\n", "|");
      if (block.language.equals("sh")) {
        joined.lines().forEach(line -> commands.add(new Command(line, "")));
      } else if (block.language.equals("console")) {
        Stream.of(joined.split("(?m)^\\$ ", -1))
            .skip(1)
            .map(call -> call.split("\n", 2))
            .forEach(call -> commands.add(new Command(call[0], call[1])));
      }
    }
    return commands;
  }

  /** The only command that begins with this text. */
  public Command command(String start) {
    List<Command> found = commands().stream().filter(one -> one.text.startsWith(start)).toList();
    assertThat(found).as("the commands of %s that begin with '%s'", name, start).hasSize(1);
    return found.getFirst();
  }
}

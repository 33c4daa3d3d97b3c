package io.escapement.cli.base;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A text table. The first column is left-aligned, the others right-aligned. If it would be wider
 * than a terminal, the texts of the first column are cut.
 */
public final class Table {

  private static final String GAP = "  ";
  private static final String INDENT = "  ";
  private static final int WIDTH = 80;
  private static final int SHORTEST = 12;

  private final List<List<String>> rows = new ArrayList<>();
  private int maxWidth = WIDTH;

  public Table(String... headings) {
    rows.add(List.of(headings));
  }

  /** Turns truncation off, for rows that can be told apart only by their whole first cell. */
  public Table uncut() {
    maxWidth = Integer.MAX_VALUE;
    return this;
  }

  public Table row(Object... cells) {
    List<String> row = new ArrayList<>(cells.length);
    for (Object cell : cells) {
      row.add(String.valueOf(cell));
    }
    if (row.size() != rows.get(0).size()) {
      throw new IllegalArgumentException(row + " does not match the columns " + rows.get(0));
    }
    rows.add(row);
    return this;
  }

  public List<String> lines() {
    int columns = rows.get(0).size();
    int[] widths = new int[columns];
    for (List<String> row : rows) {
      for (int c = 0; c < columns; c++) {
        widths[c] = Math.max(widths[c], row.get(c).length());
      }
    }
    int others = Arrays.stream(widths).skip(1).map(width -> width + GAP.length()).sum();
    widths[0] = Math.min(widths[0], Math.max(SHORTEST, maxWidth - INDENT.length() - others));
    return rows.stream().map(row -> line(row, widths)).toList();
  }

  private static String cut(String cell, int width) {
    return cell.length() <= width ? cell : cell.substring(0, width - 1) + "…";
  }

  private static String line(List<String> row, int[] widths) {
    StringBuilder line = new StringBuilder(INDENT);
    for (int c = 0; c < widths.length; c++) {
      String cell = cut(row.get(c), widths[c]);
      String padding = " ".repeat(widths[c] - cell.length());
      line.append(c == 0 ? "" : GAP).append(c == 0 ? cell + padding : padding + cell);
    }
    return line.toString().stripTrailing();
  }
}

package io.escapement.releases;

import com.sun.source.util.JavacTask;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.PackageElement;
import javax.lang.model.element.Parameterizable;
import javax.lang.model.element.TypeElement;
import javax.lang.model.element.VariableElement;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;
import javax.lang.model.util.Elements;
import javax.tools.ToolProvider;

/**
 * Lists the public signatures of class files, and compares such a list with other class files. The
 * list has a line for each type, and below it an indented line for each fact about it.
 *
 * <p>The JDK's compiler reads the files, so no class is loaded and libraries may be missing. The
 * script {@code record} runs this file by itself: it may use the JDK only.
 */
final class Signatures {

  private static final String INDENT = "  ";
  private static final Pattern OWN_TYPE = Pattern.compile("io\\.escapement(\\.\\w+)+");

  /** Only some JDKs read type annotations from class files. */
  private static final Pattern ANNOTATION = Pattern.compile(" ?@[\\w.]+ (?=\\[|\\.)|@[\\w.]+ ");

  /** Facts that may disappear, but not appear. */
  private static final Pattern RESTRICTION = Pattern.compile("(abstract|final|sealed) .*");

  /** Facts that may neither disappear nor appear, because a switch lists them. */
  private static final Pattern ALTERNATIVE = Pattern.compile("(constant|permits) .*");

  /** The table of settings, which is documented to grow. */
  private static final Set<String> OPEN_ENUMS =
      Set.of("io.escapement.config.Key", "io.escapement.config.Key.Group");

  private final Elements elements;

  Signatures(String classPath) {
    List<String> options = List.of("-proc:none", "-classpath", classPath);
    JavacTask task =
        (JavacTask)
            ToolProvider.getSystemJavaCompiler().getTask(null, null, null, options, null, null);
    elements = task.getElements();
  }

  /** Takes a file with names of packages and types, and then the entries of the class path. */
  public static void main(String[] arguments) throws IOException {
    List<String> roots =
        Files.readAllLines(Path.of(arguments[0])).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .toList();
    String classPath =
        String.join(File.pathSeparator, List.of(arguments).subList(1, arguments.length));
    new Signatures(classPath).list(roots).forEach(System.out::println);
  }

  /** Lists these packages and types, and all of Escapement's types in their signatures. */
  List<String> list(List<String> roots) {
    Deque<TypeElement> open = new ArrayDeque<>();
    roots.forEach(root -> open.addAll(typesOf(root)));
    Map<String, Set<String>> types = new TreeMap<>();
    while (!open.isEmpty()) {
      TypeElement type = open.pop();
      if (isVisible(type) && !types.containsKey(type.toString())) {
        Set<String> facts = facts(type);
        types.put(type.toString(), facts);
        open.addAll(ElementFilter.typesIn(type.getEnclosedElements()));
        OWN_TYPE
            .matcher(String.join(" ", facts))
            .results()
            .map(name -> elements.getTypeElement(name.group()))
            .filter(Objects::nonNull)
            .forEach(open::add);
      }
    }
    List<String> lines = new ArrayList<>();
    types.forEach(
        (name, facts) -> {
          lines.add(name);
          facts.forEach(fact -> lines.add(INDENT + fact));
        });
    return lines;
  }

  /** Returns a line for each difference that can break a program written against the list. */
  List<String> breaks(List<String> released) {
    Map<String, Set<String>> types = new TreeMap<>();
    String name = "";
    for (String line : released) {
      if (line.startsWith(INDENT)) {
        types.computeIfAbsent(name, _ -> new TreeSet<>()).add(line.strip());
      } else {
        name = line;
      }
    }
    return types.entrySet().stream().flatMap(one -> breaks(one.getKey(), one.getValue())).toList();
  }

  private Stream<String> breaks(String name, Set<String> before) {
    TypeElement type = elements.getTypeElement(name);
    if (type == null || !isVisible(type)) {
      return Stream.of(name + " is gone");
    }
    Set<String> now = facts(type);
    return Stream.concat(
        before.stream()
            .filter(fact -> !now.contains(fact) && !RESTRICTION.matcher(fact).matches())
            .map(fact -> name + " lost: " + fact),
        now.stream()
            .filter(fact -> !before.contains(fact) && !mayGain(name, fact))
            .map(fact -> name + " gained: " + fact));
  }

  private static boolean mayGain(String type, String fact) {
    return ALTERNATIVE.matcher(fact).matches()
        ? OPEN_ENUMS.contains(type)
        : !RESTRICTION.matcher(fact).matches();
  }

  private List<TypeElement> typesOf(String name) {
    TypeElement type = elements.getTypeElement(name);
    if (type != null) {
      return List.of(type);
    }
    PackageElement found = elements.getPackageElement(name);
    if (found == null || found.getEnclosedElements().isEmpty()) {
      throw new IllegalArgumentException(name + " is not in the build; package all modules");
    }
    return ElementFilter.typesIn(found.getEnclosedElements());
  }

  private Set<String> facts(TypeElement type) {
    Set<String> facts = new TreeSet<>();
    facts.add(
        "is "
            + modifiers(type)
            + type.getKind().name().toLowerCase(Locale.ROOT)
            + typeParameters(type)
            + join(type.getRecordComponents().stream().map(Element::getSimpleName), "(", ")"));
    if (type.getKind() == ElementKind.CLASS) {
      Stream.of(Modifier.ABSTRACT, Modifier.FINAL)
          .filter(modifier -> has(type, modifier))
          .forEach(modifier -> facts.add(modifier + " type"));
    }
    if (type.getKind() != ElementKind.ENUM && has(type, Modifier.SEALED)) {
      facts.add("sealed type");
      type.getPermittedSubclasses().forEach(one -> facts.add("permits " + name(one)));
    }
    Stream.concat(Stream.of(type.getSuperclass()), type.getInterfaces().stream())
        .map(Signatures::name)
        .filter(name -> !name.matches("none|java\\.lang\\.(Object|Record|Enum<.*)"))
        .forEach(name -> facts.add("extends " + name));
    List<? extends Element> members = elements.getAllMembers(type);
    for (Element member : members) {
      if (isVisible(member)
          && OWN_TYPE.matcher(member.getEnclosingElement().toString()).matches()) {
        addMember(type, member, facts);
      }
    }
    if (has(type, Modifier.ABSTRACT) && !has(type, Modifier.SEALED)) {
      List<ExecutableElement> methods = ElementFilter.methodsIn(members);
      methods.stream()
          .filter(method -> has(method, Modifier.ABSTRACT))
          // A new annotation element with a default does not break existing code.
          .filter(method -> method.getDefaultValue() == null)
          .filter(
              method ->
                  methods.stream().noneMatch(other -> elements.overrides(other, method, type)))
          .forEach(method -> facts.add("abstract " + call(method)));
    }
    return facts;
  }

  private void addMember(TypeElement type, Element member, Set<String> facts) {
    if (member.getKind() == ElementKind.ENUM_CONSTANT) {
      facts.add("constant " + member);
    } else if (member instanceof VariableElement field) {
      // Programs contain copies of constant values.
      Object value = field.getConstantValue();
      facts.add(
          modifiers(field)
              + (has(field, Modifier.FINAL) ? "final " : "")
              + field
              + ": "
              + name(field.asType())
              + (value == null ? "" : " = " + elements.getConstantExpression(value)));
    } else if (member instanceof ExecutableElement method
        && !call(method).matches("toString\\(\\)|hashCode\\(\\)|equals\\(java.lang.Object\\)")) {
      facts.add(
          modifiers(method)
              + typeParameters(method)
              + call(method)
              + ": "
              + name(method.getReturnType())
              + join(
                  method.getThrownTypes().stream().map(Signatures::name).sorted(), " throws ", ""));
      if (has(method, Modifier.FINAL) && !has(type, Modifier.FINAL)) {
        facts.add("final " + call(method));
      }
    }
  }

  private static String call(ExecutableElement method) {
    String parameters =
        join(method.getParameters().stream().map(one -> name(one.asType())), "", "");
    return method.getSimpleName()
        + "("
        + (method.isVarArgs() ? parameters.replaceFirst("\\[]$", "...") : parameters)
        + ")";
  }

  private static String typeParameters(Parameterizable element) {
    return join(
        element.getTypeParameters().stream()
            .map(
                one -> one + join(one.getBounds().stream().map(Signatures::name), " extends ", "")),
        "<",
        ">");
  }

  private static String modifiers(Element element) {
    return (has(element, Modifier.PUBLIC) ? "public " : "protected ")
        + (has(element, Modifier.STATIC) ? "static " : "");
  }

  private static String name(TypeMirror type) {
    return ANNOTATION.matcher(type.toString()).replaceAll("");
  }

  /** Empty if there are no items. */
  private static String join(Stream<? extends CharSequence> items, String prefix, String suffix) {
    String joined = items.collect(Collectors.joining(", "));
    return joined.isEmpty() ? "" : prefix + joined + suffix;
  }

  private static boolean isVisible(Element element) {
    return has(element, Modifier.PUBLIC) || has(element, Modifier.PROTECTED);
  }

  private static boolean has(Element element, Modifier modifier) {
    return element.getModifiers().contains(modifier);
  }
}

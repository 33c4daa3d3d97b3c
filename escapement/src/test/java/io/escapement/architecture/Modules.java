package io.escapement.architecture;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.xpath.XPath;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/** Reads the modules of the build, of all profiles, from their poms. */
final class Modules {

  static final Path ROOT = Path.of("..");

  /** The folder is relative to {@link #ROOT}. */
  record MavenModule(Path folder, String artifact, List<Dependency> dependencies) {}

  /** A dependency on another module. The scope is empty if the pom has none. */
  record Dependency(String artifact, String scope) {}

  private static final String DEPENDENCIES =
      "//dependency[groupId='io.escapement'][not(ancestor::dependencyManagement)]";

  private Modules() {}

  static List<MavenModule> all()
      throws IOException, ParserConfigurationException, SAXException, XPathExpressionException {
    XPath xpath = XPathFactory.newInstance().newXPath();
    List<MavenModule> modules = new ArrayList<>();
    for (Node name : select(xpath, "//modules/module", pom(Path.of("")))) {
      Path folder = Path.of(name.getTextContent());
      Node pom = pom(folder);
      List<Dependency> dependencies = new ArrayList<>();
      for (Node one : select(xpath, DEPENDENCIES, pom)) {
        dependencies.add(
            new Dependency(xpath.evaluate("artifactId", one), xpath.evaluate("scope", one)));
      }
      modules.add(
          new MavenModule(folder, xpath.evaluate("/project/artifactId", pom), dependencies));
    }
    return modules.stream().distinct().toList();
  }

  private static Node pom(Path folder)
      throws IOException, ParserConfigurationException, SAXException {
    return DocumentBuilderFactory.newInstance()
        .newDocumentBuilder()
        .parse(ROOT.resolve(folder).resolve("pom.xml").toFile());
  }

  private static List<Node> select(XPath xpath, String expression, Node pom)
      throws XPathExpressionException {
    NodeList nodes = (NodeList) xpath.evaluate(expression, pom, XPathConstants.NODESET);
    return IntStream.range(0, nodes.getLength()).mapToObj(nodes::item).toList();
  }
}

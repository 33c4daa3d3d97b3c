package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * Boot chooses the versions of the libraries that Escapement calls. A member that they lack would
 * only show when its line runs.
 */
@Tag("both-boots")
class LinkageTest {

  /** Test tools, what only migrate runs, and what is loaded only if its library is there. */
  private static final Pattern NOT_RUN =
      Pattern.compile(
          "io/escapement/(boot/ClientLogs.Log4j|test/|dev/|embedded/|shaded/|ledger/(Migrator|ImpliedStatements)"
              + "|(spring|tasks)/.*(Boot[34]Health|Jackson[23]|MicrometerSpans)).*");

  /** Where the ledger's test classes are. */
  private static final Pattern FIXTURES = Pattern.compile("-tests\\.jar!/|/test-classes/io/");

  private record Member(String owner, String nameAndType) {}

  private record Type(Set<String> members, List<String> parents) {}

  private final Map<String, Optional<Type>> types = new HashMap<>();

  @Test
  void thisBootsLibrariesHaveEverythingThatEscapementUses() throws Exception {
    Set<String> missing = new TreeSet<>();
    Set<String> owners = new HashSet<>();
    for (Resource file :
        new PathMatchingResourcePatternResolver()
            .getResources("classpath*:io/escapement/**/*.class")) {
      ClassReader user = new ClassReader(file.getContentAsByteArray());
      if (!NOT_RUN.matcher(user.getClassName()).matches()
          && !FIXTURES.matcher(file.getURL().toString()).find()) {
        // Fails if a superclass is missing, hidden or final. Reflection then runs the verifier,
        // which notices if the exceptions of one catch clause have other superclasses here.
        assertThat(Class.forName(user.getClassName().replace('/', '.'), false, getClass().getClassLoader()).getConstructors()).isNotNull();
        for (Member member : used(user)) {
          owners.add(member.owner());
          if (!has(member.owner(), member.nameAndType())) {
            missing.add(user.getClassName() + " uses " + member);
          }
        }
      }
    }
    assertThat(owners).contains("org/apache/kafka/clients/consumer/KafkaConsumer");
    assertThat(has("org/apache/kafka/clients/consumer/KafkaConsumer", "open()V")).isFalse();
    assertThat(missing).isEmpty();
  }

  /** From the constant pool, which also has the targets of method references. */
  private static List<Member> used(ClassReader user) {
    List<Member> used = new ArrayList<>();
    char[] buffer = new char[user.getMaxStringLength()];
    for (int i = 1; i < user.getItemCount(); i++) {
      int at = user.getItem(i);
      // The tags 9 to 11 are references to fields and methods.
      if (at > 0 && user.readByte(at - 1) >= 9 && user.readByte(at - 1) <= 11) {
        String owner = user.readClass(at, buffer);
        int member = user.getItem(user.readUnsignedShort(at + 2));
        if (!owner.matches("(java|\\[|io/escapement/).*")) {
          used.add(
              new Member(owner, user.readUTF8(member, buffer) + user.readUTF8(member + 2, buffer)));
        }
      }
    }
    return used;
  }

  private boolean has(String owner, String member) {
    return types
        .computeIfAbsent(owner, LinkageTest::read)
        .filter(
            type ->
                type.members().contains(member)
                    || (!member.startsWith("<init>")
                        && type.parents().stream().anyMatch(parent -> has(parent, member))))
        .isPresent();
  }

  private static Optional<Type> read(String name) {
    try (InputStream file = ClassLoader.getSystemResourceAsStream(name + ".class")) {
      if (file == null) {
        return Optional.empty();
      }
      ClassReader reader = new ClassReader(file);
      Type type = new Type(new HashSet<>(), new ArrayList<>(List.of(reader.getInterfaces())));
      Optional.ofNullable(reader.getSuperName()).ifPresent(type.parents()::add);
      reader.accept(
          new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public MethodVisitor visitMethod(
                int access, String member, String descriptor, String generic, String[] thrown) {
              type.members().add(member + descriptor);
              return null;
            }

            @Override
            public FieldVisitor visitField(
                int access, String member, String descriptor, String generic, Object value) {
              type.members().add(member + descriptor);
              return null;
            }
          },
          ClassReader.SKIP_CODE);
      return Optional.of(type);
    } catch (IOException e) {
      throw new IllegalStateException(name, e);
    }
  }
}

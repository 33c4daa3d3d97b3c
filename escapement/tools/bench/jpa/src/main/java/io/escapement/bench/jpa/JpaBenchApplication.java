package io.escapement.bench.jpa;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

@SpringBootApplication
class JpaBenchApplication {

  public static void main(String[] arguments) {
    SpringApplication.run(JpaBenchApplication.class, arguments);
    // The benchmark waits for this line.
    System.out.println("the application runs;");
  }
}

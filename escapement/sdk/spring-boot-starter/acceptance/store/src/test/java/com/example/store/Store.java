package com.example.store;

import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpMethod;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/** An application that knows nothing of Escapement. Only the class Checkout is added later. */
@SpringBootApplication
@RestController
public class Store {
  private final List<String> heard = new CopyOnWriteArrayList<>();

  @Autowired Purchases purchases;
  @Autowired KafkaTemplate<String, String> kafka;
  @Autowired DataSource pool;
  @Autowired EntityManagerFactory jpa;
  @Autowired RequestMappingHandlerAdapter web;

  public static void main(String[] arguments) {
    SpringApplication.run(Store.class, arguments);
  }

  /** Reading is open, because tests poll, and checking a password is slow on purpose. */
  @Bean
  SecurityFilterChain security(HttpSecurity http) throws Exception {
    return http.authorizeHttpRequests(
            requests ->
                requests.requestMatchers(HttpMethod.GET).permitAll().anyRequest().authenticated())
        .httpBasic(Customizer.withDefaults())
        .csrf(csrf -> csrf.ignoringRequestMatchers("/**"))
        .build();
  }

  @PostMapping("/purchase")
  long purchase(String customer) {
    kafka.send("purchases", customer).join();
    return purchases.save(new Purchase(customer)).id();
  }

  @GetMapping("/purchase")
  Purchase.Details find(long id) {
    return purchases.findById(id).orElseThrow().details();
  }

  @KafkaListener(topics = "purchases")
  void hear(String customer) {
    heard.add(customer);
  }

  @GetMapping("/heard")
  List<String> heard() {
    return heard;
  }

  /** What Spring Boot, Spring and Hibernate have chosen from the class path. */
  @GetMapping("/choices")
  Map<String, Object> choices() {
    return Map.of(
        "pool", pool.getClass(),
        "jsonColumns",
            jpa.unwrap(SessionFactoryImplementor.class)
                .getSessionFactoryOptions()
                .getJsonFormatMapper()
                .getClass(),
        "converters", web.getMessageConverters().stream().map(Object::getClass).toList(),
        "httpClient",
            new DirectFieldAccessor(RestClient.create())
                .getPropertyValue("clientRequestFactory")
                .getClass());
  }
}

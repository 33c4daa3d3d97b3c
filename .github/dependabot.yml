version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # Debezium needs one version of Kafka, so they are updated together.
      kafka:
        patterns: ["org.apache.kafka:*", "io.debezium:*"]
      patches:
        update-types: [patch]
    ignore:
      # The starter is tested on Spring Boot 3.5 and on 4, so a new major version is added by hand.
      - dependency-name: "org.springframework.boot:*"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: npm
    directory: /escapement/sdk/node
    schedule:
      interval: weekly
    # Users may keep their older versions.
    versioning-strategy: increase-if-necessary
    groups:
      tools:
        dependency-type: development

  - package-ecosystem: npm
    directory: /escapement/sdk/node/test/stacks
    schedule:
      interval: weekly

  - package-ecosystem: pip
    directory: /escapement/sdk/python
    schedule:
      interval: weekly
    versioning-strategy: increase-if-necessary

package com.example.providers;

import io.escapement.spring.OnSend;
import io.escapement.tasks.TaskKind;

/** A channel for an application whose database is away at its start. */
public class Fax {

  @TaskKind(value = "billing.fax", channel = "fax")
  public record Page() {}

  @OnSend
  void send(Page page) {}
}

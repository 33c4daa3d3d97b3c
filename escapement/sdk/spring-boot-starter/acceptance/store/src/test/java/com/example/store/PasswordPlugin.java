package com.example.store;

import org.postgresql.plugin.AuthenticationPlugin;
import org.postgresql.plugin.AuthenticationRequestType;

/** Stands for a cloud's login plugin: only the application has this class. */
public class PasswordPlugin implements AuthenticationPlugin {
  @Override
  public char[] getPassword(AuthenticationRequestType type) {
    return "the old password".toCharArray();
  }
}

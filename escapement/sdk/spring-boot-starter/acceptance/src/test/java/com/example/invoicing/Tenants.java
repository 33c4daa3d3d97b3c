package com.example.invoicing;

import io.escapement.tasks.TenantResolver;
import io.escapement.api.Task;
import io.escapement.api.TaskInterceptor;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/** The tenant of each thread, for Hibernate. */
public class Tenants implements CurrentTenantIdentifierResolver<String> {

  static final ThreadLocal<String> TENANT = ThreadLocal.withInitial(() -> "nobody");

  @Override
  public String resolveCurrentTenantIdentifier() {
    return TENANT.get();
  }

  @Override
  public boolean validateExistingCurrentSessions() {
    return true;
  }

  @Component
  @Order(1)
  static class TenantInterceptor implements TaskInterceptor, TenantResolver {
    @Override
    public String currentTenant() {
      return TENANT.get();
    }

    @Override
    public void intercept(Task task, Attempt attempt) throws Exception {
      TENANT.set(task.tenant());
      try {
        attempt.proceed();
      } finally {
        TENANT.remove();
      }
    }

    @Override
    public String sharingKey(Task task) {
      return task.tenant();
    }
  }
}

package com.example.invoicing;

import static com.example.invoicing.Tenants.TENANT;

import io.escapement.api.Task;
import io.escapement.api.TaskInterceptor;
import org.springframework.core.annotation.Order;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.stereotype.Component;

/** Needs the tenant. Its name comes first, so only Spring's order puts it second. */
@Component
@Order(2)
class RunAsBilling implements TaskInterceptor {
  @Override
  public void intercept(Task task, Attempt attempt) throws Exception {
    var roles = AuthorityUtils.createAuthorityList("ROLE_BILLING");
    var login = UsernamePasswordAuthenticationToken.authenticated(TENANT.get(), null, roles);
    SecurityContextHolder.setContext(new SecurityContextImpl(login));
    try {
      attempt.proceed();
    } finally {
      SecurityContextHolder.clearContext();
    }
  }

  @Override
  public String sharingKey(Task task) {
    return task.tenant();
  }
}

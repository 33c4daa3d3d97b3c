package io.escapement.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.StringUtils;

/**
 * Refuses a {@code @Transactional} on an {@link OnTask} method or its class that would leave the
 * task's transaction, or whose settings would be ignored.
 */
final class TransactionalAnnotation {

  private TransactionalAnnotation() {}

  static void check(TaskMethod method, ApplicationDatabase database, BeanFactory beans) {
    TransactionAttribute asked =
        new AnnotationTransactionAttributeSource(false)
            .getTransactionAttribute(method.source().method(), method.source().beanClass());
    if (asked == null) {
      return;
    }
    int propagation = asked.getPropagationBehavior();
    if (method.form() == TaskMethod.Form.SLOW_WORK_FIRST) {
      if (propagation != TransactionDefinition.PROPAGATION_SUPPORTS
          && propagation != TransactionDefinition.PROPAGATION_NOT_SUPPORTED
          && propagation != TransactionDefinition.PROPAGATION_NEVER) {
        throw method.refusal(
            "with @Transactional, the slow work would run in a transaction that commits by itself;"
                + " remove it, or set propagation = NEVER");
      }
      return;
    }
    if (propagation != TransactionDefinition.PROPAGATION_REQUIRED
        && propagation != TransactionDefinition.PROPAGATION_SUPPORTS
        && propagation != TransactionDefinition.PROPAGATION_MANDATORY) {
      throw method.refusal(
          "the propagation of its @Transactional does not join the task's transaction; remove it");
    }
    if (!usesManager(asked.getQualifier(), database, beans)) {
      throw method.refusal(
          "its @Transactional uses another manager than '%s', which runs the task; name that one,"
                  .formatted(database.managerName())
              + " or set "
              + ApplicationDatabase.PROPERTY);
    }
    if (asked.getIsolationLevel() != TransactionDefinition.ISOLATION_DEFAULT
        && asked.getIsolationLevel() != TransactionDefinition.ISOLATION_READ_COMMITTED) {
      throw method.refusal(
          "tasks run in READ COMMITTED; remove the isolation of its @Transactional, and lock rows"
              + " instead");
    }
    if (asked.getTimeout() != TransactionDefinition.TIMEOUT_DEFAULT
        || (asked instanceof RuleBasedTransactionAttribute known
            && StringUtils.hasText(known.getTimeoutString()))) {
      throw method.refusal(
          "the timeout of its @Transactional would be ignored; set it in @TaskKind instead");
    }
    if (asked instanceof RuleBasedTransactionAttribute known
        && known.getRollbackRules().stream().anyMatch(NoRollbackRuleAttribute.class::isInstance)) {
      throw method.refusal(
          "every exception rolls a task back; remove noRollbackFor, and catch the exception");
    }
  }

  private static boolean usesManager(
      @Nullable String qualifier, ApplicationDatabase database, BeanFactory beans) {
    if (qualifier == null || qualifier.isEmpty()) {
      return database.isDefault();
    }
    try {
      return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
              beans, TransactionManager.class, qualifier)
          .equals(database.manager());
    } catch (BeansException unknown) {
      return false;
    }
  }
}

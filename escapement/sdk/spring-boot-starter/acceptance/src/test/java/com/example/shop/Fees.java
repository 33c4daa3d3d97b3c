package com.example.shop;

import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/** An ordinary service, which knows nothing of tasks. */
@Transactional
class Fees {

  record BeforeCommit(Runnable action) {}

  record AfterCommit(Runnable action) {}

  private final FeeRepository fees;

  Fees(FeeRepository fees) {
    this.fees = fees;
  }

  public void charge(long booking) {
    fees.save(new Fee(booking, 100));
  }

  /** The database refuses it at the flush. */
  public void chargeNothing(long booking) {
    fees.save(new Fee(booking, 0));
  }

  public void refuse() {
    throw new IllegalStateException("refused");
  }

  @Transactional(propagation = Propagation.REQUIRES_NEW)
  public void chargeApart(long booking) {
    charge(booking);
  }

  @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
  public void on(BeforeCommit event) {
    event.action().run();
  }

  static class Listener {
    @TransactionalEventListener
    void on(AfterCommit event) {
      event.action().run();
    }
  }
}

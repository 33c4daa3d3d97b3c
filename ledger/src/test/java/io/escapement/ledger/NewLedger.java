package io.escapement.ledger;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** This test needs a database that no other has used; see {@link TestLedger#reusedUnlessMarked}. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface NewLedger {}

package io.escapement.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method ask a {@link ChannelContract#QUERYABLE} provider whether it has accepted an
 * earlier call of a task. It has the parameters of an {@link OnSend} method, and returns a {@link
 * io.escapement.api.QueryResult}. After an exception, the query is retried.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface OnQuery {}

package io.escapement.dispatcher.execution;

/**
 * Marks a handler or channel whose tasks carry the request's value and content type as they
 * arrived, instead of the event's data. For the adapters of the deprecated API.
 */
public interface RawEventReceiver {}

package io.escapement.submit;

/** An event of a file, as the one line that is sent. */
public record Line(Place place, byte[] value) {}

package io.escapement.embedded.stub;

import org.jspecify.annotations.Nullable;

/**
 * The counts of one reference.
 *
 * @param calls calls received, accepted or not
 * @param delivered new messages
 * @param replayed accepted calls with a remembered key, which deliver nothing
 * @param bodySha256 hexadecimal hash of the first call's body; null if there was no call
 */
public record StubCounts(
    int calls, int queries, int delivered, int replayed, @Nullable String bodySha256) {}

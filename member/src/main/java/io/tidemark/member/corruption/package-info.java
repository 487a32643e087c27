/**
 * Corruption detection: compares the members' KV hashes at one revision and raises the CORRUPT
 * alarm on a mismatch. Runs on the member's timer thread, except for hashing, which has its own.
 */
@NullMarked
package io.tidemark.member.corruption;

import org.jspecify.annotations.NullMarked;

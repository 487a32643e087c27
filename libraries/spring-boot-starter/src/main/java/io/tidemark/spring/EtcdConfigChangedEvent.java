package io.tidemark.spring;

import java.util.Set;

/**
 * Published after imported properties have changed in the environment, and Spring Cloud has
 * refreshed the beans. The changes of one transaction are in one event. Listeners run on a
 * background thread, and delay later changes while they run.
 *
 * @param names the properties that were added, changed or removed
 * @param revision the revision of the store that the properties now reflect
 */
public record EtcdConfigChangedEvent(Set<String> names, long revision) {}

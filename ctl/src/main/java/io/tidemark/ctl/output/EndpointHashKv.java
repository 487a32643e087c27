package io.tidemark.ctl.output;

import io.tidemark.api.etcdserverpb.HashKVResponse;

/**
 * The hash of the keys of one endpoint.
 *
 * @param endpoint the endpoint as the user wrote it
 * @param response the response to the HashKV RPC
 */
public record EndpointHashKv(String endpoint, HashKVResponse response) {}

package io.tidemark.ctl.command.top;

import io.tidemark.api.tidemarkpb.ClientUsage;
import io.tidemark.api.tidemarkpb.MembersResponse;
import java.util.Comparator;
import java.util.List;

/**
 * One client's row in {@code top}.
 *
 * @param member the name of the member that serves the client
 */
record TopClient(String member, ClientUsage usage) {
  /** Returns the clients that the members report, most active first. */
  static List<TopClient> of(MembersResponse response) {
    return response.getMembersList().stream()
        .flatMap(view ->
            view.getStatus().getClientsList().stream()
                .map(usage -> new TopClient(view.getMember().getName(), usage)))
        .sorted(Comparator.comparingDouble(client -> -client.usage().getActivity()))
        .toList();
  }
}

package io.tidemark.raftcore.ratis;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;

/**
 * The Ratis RPC type that plugs in {@link TidemarkRpcFactory}. Ratis instantiates it by class name,
 * so the class and its constructor must be public.
 */
public final class TidemarkRpcType implements RpcType {
  /** Called by Ratis through reflection. */
  public TidemarkRpcType() {}

  @Override
  public String name() {
    return TidemarkRpcType.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return parameters.getNonNull(TidemarkRpcFactory.KEY, TidemarkRpcFactory.class);
  }
}

package io.escapement.spring;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;

/**
 * A channel that the application closes. The dispatcher must not, because it may be started again.
 */
record BeanChannel(Channel bean) implements Channel {

  @Override
  public String name() {
    return bean.name();
  }

  @Override
  public SendResult send(Call call) throws Exception {
    return bean.send(call);
  }

  @Override
  public boolean canQuery() {
    return bean.canQuery();
  }

  @Override
  public QueryResult query(Call call) throws Exception {
    return bean.query(call);
  }

  @Override
  public String destination(Call call) {
    return bean.destination(call);
  }
}

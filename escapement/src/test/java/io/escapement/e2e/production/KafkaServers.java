package io.escapement.e2e.production;

import java.util.Collection;
import java.util.Map;
import org.apache.kafka.common.acl.AclBinding;

/** The brokers of an {@link Installation}. */
interface KafkaServers {

  String bootstrapServers();

  /** The properties with which a client connects as a principal. */
  Map<String, Object> client(String user);

  /** Creates principals and their ACLs. */
  void admit(Collection<String> users, Collection<AclBinding> acls) throws Exception;
}

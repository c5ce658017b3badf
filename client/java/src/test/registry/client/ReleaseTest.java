package registry.client;

import static org.junit.Assert.assertEquals;
import static registry.client.MockCluster.respond;
import static registry.client.MockCluster.settings;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.Rule;
import org.junit.Test;
import registry.v1.PledgeOuterClass.PledgeReply;
import registry.v1.PledgeOuterClass.ReleasePledgeRequest;
import registry.v1.PledgeServiceGrpc;

public final class ReleaseTest {
  @Rule public final MockCluster cluster = new MockCluster();

  @Test
  public void onlyAnImplicitFullReleaseLogsAWarning() throws Exception {
    cluster.script(
        PledgeServiceGrpc.getReleasePledgeMethod(),
        respond(PledgeReply.newBuilder()),
        respond(PledgeReply.newBuilder()));
    RegistryClient client = cluster.client(settings(MockCluster.identity("user"), "a:1"));
    List<String> warnings = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger("registry.client");
    logger.setFilter(line -> !warnings.add(line.getMessage()));
    try {
      client.pledge().releasePledge(ReleasePledgeRequest.newBuilder().setQuantityTco2E(5).build());
      assertEquals(List.of(), warnings);
      client.pledge().releasePledge(ReleasePledgeRequest.getDefaultInstance());
      assertEquals(1, warnings.size());
    } finally {
      logger.setFilter(null);
    }
  }
}

package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static registry.client.MockCluster.respond;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.Rule;
import org.junit.Test;
import registry.client.MockCluster.Step;
import registry.v1.Cash.GetReconciliationReply;
import registry.v1.Cash.GetReconciliationRequest;
import registry.v1.CashServiceGrpc;
import registry.v1.EventOuterClass.Event;
import registry.v1.EventOuterClass.ListEventsReply;
import registry.v1.EventOuterClass.ListEventsRequest;
import registry.v1.EventServiceGrpc;

public final class PagesTest {
  @Rule public final MockCluster cluster = new MockCluster();

  private static Step claims(long nextAccount, int nextBank) {
    return respond(
        GetReconciliationReply.newBuilder()
            .setNextAfterAccountId(nextAccount)
            .setNextAfterBankId(nextBank));
  }

  private long countPages() {
    GetReconciliationRequest request = GetReconciliationRequest.getDefaultInstance();
    return cluster.client("a:1").cash().getReconciliationPages(request).items(List::of).count();
  }

  @Test
  public void everyCursorFieldIsFollowedPastEmptyPages() {
    cluster.script(
        CashServiceGrpc.getGetReconciliationMethod(), claims(5, 102), claims(5, 103), claims(0, 0));
    assertEquals(3, countPages());
    assertEquals(List.of(0L, 5L, 5L), cluster.field("after_account_id"));
    assertEquals(List.of(0, 102, 103), cluster.field("after_bank_id"));
  }

  @Test
  public void cursorThatDoesNotAdvanceIsAnError() {
    cluster.script(CashServiceGrpc.getGetReconciliationMethod(), claims(5, 102), claims(5, 102));
    assertThrows(InvalidResponseException.class, this::countPages);
  }

  private static Step events(long next, long... numbers) {
    ListEventsReply.Builder page = ListEventsReply.newBuilder().setNextAfterEvent(next);
    page.setHistory("through " + next);
    LongStream.of(numbers).forEach(number -> page.addEvents(Event.newBuilder().setEvent(number)));
    return respond(page);
  }

  @Test
  public void aPageOfEventsWithAGapIsAnError() {
    cluster.script(
        EventServiceGrpc.getListEventsMethod(), events(12, 11, 12), events(0, 13, 15));
    ListEventsRequest request = ListEventsRequest.newBuilder().setAfterLogIndex(40).build();
    Pages<ListEventsReply> pages = cluster.client("a:1").event().listEventsPages(request);
    assertThrows(
        InvalidResponseException.class,
        () -> pages.items(ListEventsReply::getEventsList).toList());
    assertEquals(List.of(40L, 0L), cluster.field("after_log_index"));
    assertEquals(List.of(0L, 12L), cluster.field("after_event"));
    assertEquals(List.of("", "through 12"), cluster.field("history"));
  }
}

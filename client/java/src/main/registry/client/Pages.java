package registry.client;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import registry.v1.EventOuterClass.EventFilter;
import registry.v1.EventOuterClass.ListEventsReply;
import registry.v1.EventOuterClass.ListEventsRequest;

/**
 * All pages of a list, each fetched when it is needed. Every page is a separate read, so the list
 * can change between two pages.
 *
 * @param <A> the type of one page
 */
public final class Pages<A extends Message> implements Iterable<A> {
  private static final String CURSOR_PREFIX = "next_";

  private final Message first;
  private final Function<Message, A> fetch;

  @SuppressWarnings("unchecked") // Every later request is built from the first request.
  <Q extends Message> Pages(Calls calls, MethodDescriptor<Q, A> method, Q first) {
    this.first = first;
    this.fetch = request -> withoutGap(request, calls.read(method, (Q) request));
  }

  /**
   * Returns the items of all pages, as in {@code pages.items(ListPledgesReply::getPledgesList)}.
   */
  public <T> Stream<T> items(Function<A, List<T>> itemsOfPage) {
    return StreamSupport.stream(spliterator(), false).flatMap(itemsOfPage.andThen(List::stream));
  }

  /** Starts at the first page. After an exception, {@code next} asks for the same page again. */
  @Override
  public Iterator<A> iterator() {
    return new Iterator<A>() {
      private Message request = first;

      @Override
      public boolean hasNext() {
        return request != null;
      }

      @Override
      public A next() {
        if (request == null) {
          throw new NoSuchElementException();
        }
        A page = fetch.apply(request);
        request = following(request, page);
        return page;
      }
    };
  }

  /** Copies each field {@code next_X} into the request's field {@code X}. Null ends the list. */
  private static Message following(Message request, Message page) {
    if (request instanceof ListEventsRequest && page instanceof ListEventsReply) {
      // A node refuses a request that has both kinds of position.
      ListEventsRequest events = (ListEventsRequest) request;
      long next = ((ListEventsReply) page).getNextAfterEvent();
      String history = ((ListEventsReply) page).getHistory();
      return next <= events.getAfterEvent()
          ? null
          : events.toBuilder().clearAfterLogIndex().setAfterEvent(next).setHistory(history).build();
    }
    Message.Builder next = request.toBuilder();
    boolean hasMore = false;
    for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
      FieldDescriptor cursor =
          page.getDescriptorForType().findFieldByName(CURSOR_PREFIX + field.getName());
      if (cursor != null) {
        hasMore |= page.hasField(cursor);
        next.setField(field, page.getField(cursor));
      }
    }
    if (hasMore && next.build().equals(request)) {
      throw new InvalidResponseException(
          page.getDescriptorForType().getName() + " names itself as the next page");
    }
    return hasMore ? next.build() : null;
  }

  /** Returns the page, unless it is a page of unfiltered events that skips a number. */
  private static <A> A withoutGap(Message request, A page) {
    if (!(request instanceof ListEventsRequest && page instanceof ListEventsReply)) {
      return page;
    }
    ListEventsRequest events = (ListEventsRequest) request;
    ListEventsReply reply = (ListEventsReply) page;
    Feed.lastInOrder(reply.getEventsList(), events.getAfterEvent());
    if (!events.getFilter().equals(EventFilter.getDefaultInstance())
        || reply.getEventsCount() == 0) {
      return page;
    }
    long first =
        events.getAfterLogIndex() > 0 ? reply.getEvents(0).getEvent() : events.getAfterEvent() + 1;
    for (int index = 0; index < reply.getEventsCount(); index++) {
      long due = first + index;
      if (reply.getEvents(index).getEvent() != due) {
        throw new InvalidResponseException("event " + due + " is missing from the node's response");
      }
    }
    return page;
  }
}

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import registry.client.Feed;
import registry.client.FeedPosition;
import registry.client.Identity;
import registry.client.Outcome;
import registry.client.OutcomeUnknownException;
import registry.client.RegistryClient;
import registry.client.RegistryException;
import registry.client.RejectedException;
import registry.client.RequestIds;
import registry.client.RequestSigner;
import registry.client.TradingDay;
import registry.client.Yuan;
import registry.v1.Cash.DepositRequest;
import registry.v1.EventOuterClass.Event;
import registry.v1.EventOuterClass.EventFilter;
import registry.v1.EventOuterClass.ListEventsReply;
import registry.v1.EventOuterClass.ListEventsRequest;
import registry.v1.PledgeOuterClass.PledgeRequest;
import registry.v1.PledgeOuterClass.ReleasePledgeRequest;
import registry.v1.Query.GetOverviewRequest;
import registry.v1.Query.GetRequestOutcomeRequest;
import registry.v1.Settlement.DeliverDayReply;
import registry.v1.Settlement.SettleTradeRequest;
import registry.v1.Settlement.Trade;

/**
 * Lets the conformance suite drive the library. docs/integration/conformance.md has the protocol.
 */
final class ConformanceDriver {
  private static final Gson JSON = new Gson();
  private static final PrintWriter OUTPUT =
      new PrintWriter(new OutputStreamWriter(System.out, StandardCharsets.UTF_8), true);

  private RegistryClient client;
  private RequestIds ids;
  private JsonObject request;

  public static void main(String[] args) throws IOException {
    ConformanceDriver driver = new ConformanceDriver();
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      OUTPUT.println(JSON.toJson(driver.respond(JSON.fromJson(line, JsonObject.class))));
    }
  }

  private Map<String, Object> respond(JsonObject next) {
    request = next;
    try {
      Map<String, Object> result = new HashMap<>(perform());
      result.put("outcome", "ok");
      return result;
    } catch (OutcomeUnknownException error) {
      return failure("unknown", error.reason(), error);
    } catch (RejectedException error) {
      return failure("rejected", error.reason(), error);
    } catch (RegistryException error) {
      return failure("failed", error.reason(), error);
    } catch (IllegalArgumentException error) {
      return failure("rejected", "", error);
    }
  }

  private static Map<String, Object> failure(String outcome, String reason, Exception error) {
    Map<String, Object> result = result("outcome", outcome);
    result.put("reason", reason);
    result.put("message", error.getMessage());
    return result;
  }

  private static Map<String, Object> result(String key, Object value) {
    return new HashMap<>(Collections.singletonMap(key, value));
  }

  private Map<String, Object> perform() {
    switch (text("op")) {
      case "open":
        return open();
      case "deposit":
        return deposit();
      case "balance":
        return balance();
      case "events":
        return events();
      case "watch":
        return watch();
      case "accept_pledge":
        return acceptPledge();
      case "release_pledge":
        return releasePledge();
      case "request_outcome":
        return requestOutcome();
      case "settle_trades":
        return settleTrades();
      case "submit_trades":
        return submitTrades();
      case "deliver_day":
        return deliverDay();
      default:
        throw new IllegalStateException("unknown operation " + text("op"));
    }
  }

  private Map<String, Object> open() {
    if (client != null) {
      client.close();
    }
    Identity identity = Identity.fromFiles(path("ca"), path("cert"), path("key"));
    if (request.has("signing_key") && !request.get("signing_key").isJsonNull()) {
      identity = identity.signingWith(RequestSigner.fromFile(path("signing_key")));
    }
    ids = RequestIds.permanent(path("state_dir").resolve("request-ids"));
    client =
        RegistryClient.builder(
                Arrays.asList(JSON.fromJson(request.get("endpoints"), String[].class)), identity)
            .attemptTimeout(Duration.ofMillis(number("attempt_timeout_ms")))
            .callTimeout(Duration.ofMillis(number("call_timeout_ms")))
            .streamStallTimeout(Duration.ofMillis(Math.max(5_000, number("attempt_timeout_ms"))))
            .build();
    return Collections.emptyMap();
  }

  private Map<String, Object> deposit() {
    DepositRequest deposit =
        DepositRequest.newBuilder()
            .setAccountId(number("account_id"))
            .setBankId((int) number("bank_id"))
            .setAmountYuan(Yuan.format(Yuan.parse(text("amount_yuan"))))
            .setBankReference(ids.idOf(text("payment")))
            .build();
    return available(
        client.cash().deposit(deposit, ids, text("payment")).getBalance().getAvailableYuan());
  }

  private Map<String, Object> balance() {
    GetOverviewRequest query =
        GetOverviewRequest.newBuilder()
            .setAccountId(number("account_id"))
            .setBankId((int) number("bank_id"))
            .build();
    return available(
        client.query().getOverview(query).getAccount().getCashList().stream()
            .filter(cash -> cash.getBankId() == number("bank_id"))
            .map(cash -> cash.getAvailableYuan())
            .findFirst()
            .orElse("0.00"));
  }

  private static Map<String, Object> available(String yuan) {
    return result("available_yuan", Yuan.parse(yuan).toPlainString());
  }

  private Map<String, Object> events() {
    ListEventsRequest query =
        ListEventsRequest.newBuilder()
            .setFilter(filter())
            .setAfterEvent(number("after_event"))
            .setPageSize((int) number("page_size"))
            .build();
    return result(
        "events",
        client
            .event()
            .listEventsPages(query)
            .items(ListEventsReply::getEventsList)
            .map(Event::getEvent)
            .collect(Collectors.toList()));
  }

  private Map<String, Object> watch() {
    try (Feed feed = client.watchEvents(filter(), new FeedPosition("", number("after_event")))) {
      long left = number("count");
      while (left > 0) {
        List<Event> events = feed.next().getEventsList();
        for (Event event : events.subList(0, (int) Math.min(left, events.size()))) {
          OUTPUT.println(JSON.toJson(result("event", event.getEvent())));
          left--;
        }
      }
    }
    return Collections.emptyMap();
  }

  private Map<String, Object> acceptPledge() {
    PledgeRequest acceptance =
        PledgeRequest.newBuilder()
            .setPledgeId(number("pledge_id"))
            .setVersion((int) number("version"))
            .build();
    client.pledge().acceptPledge(acceptance, ids, text("payment"));
    return Collections.emptyMap();
  }

  private Map<String, Object> releasePledge() {
    ReleasePledgeRequest release =
        ReleasePledgeRequest.newBuilder()
            .setPledgeId(number("pledge_id"))
            .setVersion((int) number("version"))
            .setQuantityTco2E(number("quantity_tco2e"))
            .build();
    client.pledge().releasePartOfPledge(release, ids, text("payment"));
    return Collections.emptyMap();
  }

  private Map<String, Object> requestOutcome() {
    GetRequestOutcomeRequest query =
        GetRequestOutcomeRequest.newBuilder().setWriteRequestId(ids.idOf(text("payment"))).build();
    return result("state", client.query().getRequestOutcome(query).getOutcome().name());
  }

  private Map<String, Object> settleTrades() {
    List<SettleTradeRequest> requests = new ArrayList<>();
    for (Trade trade : trades()) {
      String id = ids.idOf(text("date") + "/" + trade.getTradeNumber());
      requests.add(
          SettleTradeRequest.newBuilder()
              .setRequestId(id)
              .setDate(text("date"))
              .setTrade(trade)
              .build());
    }
    List<String> reasons = new ArrayList<>();
    for (Outcome<?, ?> outcome : client.trades().settle(requests)) {
      try {
        outcome.get();
        reasons.add("");
      } catch (RejectedException rejection) {
        reasons.add(rejection.reason());
      }
    }
    return result("reasons", reasons);
  }

  private Map<String, Object> submitTrades() {
    client.trades().submit(new TradingDay(LocalDate.parse(text("date")), trades()), ids);
    return Collections.emptyMap();
  }

  private Map<String, Object> deliverDay() {
    List<Long> numbers = new ArrayList<>();
    Consumer<DeliverDayReply> collect =
        reply -> reply.getResultsList().forEach(it -> numbers.add(it.getTradeNumber()));
    client.trades().deliver(LocalDate.parse(text("date")), 0, collect);
    return result("trade_numbers", numbers);
  }

  private List<Trade> trades() {
    List<Trade> trades = new ArrayList<>();
    for (String encoded : JSON.fromJson(request.get("trades"), String[].class)) {
      try {
        trades.add(Trade.parseFrom(Base64.getDecoder().decode(encoded)));
      } catch (IOException damaged) {
        throw new IllegalStateException(damaged);
      }
    }
    return trades;
  }

  private EventFilter filter() {
    return EventFilter.newBuilder().setAccountId(number("account_id")).build();
  }

  private String text(String key) {
    return request.get(key).getAsString();
  }

  private long number(String key) {
    return request.get(key).getAsLong();
  }

  private Path path(String key) {
    return Paths.get(text(key));
  }
}

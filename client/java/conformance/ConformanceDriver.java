import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import registry.client.Feed;
import registry.client.FeedPosition;
import registry.client.Identity;
import registry.client.OutcomeUnknownException;
import registry.client.RegistryClient;
import registry.client.RegistryException;
import registry.client.RejectedException;
import registry.client.RequestIds;
import registry.client.RequestSigner;
import registry.client.Yuan;
import registry.v1.AccountOuterClass.GetAccountRequest;
import registry.v1.Cash.DepositRequest;
import registry.v1.EventOuterClass.Event;
import registry.v1.EventOuterClass.EventFilter;
import registry.v1.EventOuterClass.ListEventsReply;
import registry.v1.EventOuterClass.ListEventsRequest;
import registry.v1.PledgeOuterClass.PledgeRequest;

/**
 * Lets the conformance suite drive the library. docs/integration/conformance.md has the protocol.
 */
final class ConformanceDriver {
  private static final Gson JSON = new Gson();
  private static final PrintStream OUTPUT =
      new PrintStream(System.out, true, StandardCharsets.UTF_8);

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
    return Map.of("outcome", outcome, "reason", reason, "message", error.getMessage());
  }

  private Map<String, Object> perform() {
    return switch (text("op")) {
      case "open" -> open();
      case "deposit" -> deposit();
      case "balance" -> balance();
      case "events" -> events();
      case "watch" -> watch();
      case "accept_pledge" -> acceptPledge();
      default -> throw new IllegalStateException("unknown operation " + text("op"));
    };
  }

  private Map<String, Object> open() {
    if (client != null) {
      client.close();
    }
    Identity identity = Identity.fromFiles(path("ca"), path("cert"), path("key"));
    if (request.has("signing_key") && !request.get("signing_key").isJsonNull()) {
      identity = identity.signingWith(RequestSigner.fromFile(path("signing_key")));
    }
    ids = new RequestIds(path("state_dir").resolve("request-ids"));
    client =
        RegistryClient.builder(
                List.of(JSON.fromJson(request.get("endpoints"), String[].class)), identity)
            .attemptTimeout(Duration.ofMillis(number("attempt_timeout_ms")))
            .callTimeout(Duration.ofMillis(number("call_timeout_ms")))
            .streamStallTimeout(Duration.ofMillis(Math.max(5_000, number("attempt_timeout_ms"))))
            .build();
    return Map.of();
  }

  private Map<String, Object> deposit() {
    DepositRequest deposit =
        DepositRequest.newBuilder()
            .setAccountId(number("account_id"))
            .setBankId((int) number("bank_id"))
            .setAmountYuan(Yuan.format(Yuan.parse(text("amount_yuan"))))
            .build();
    return available(
        client.cash().deposit(deposit, ids, text("payment")).getBalance().getAvailableYuan());
  }

  private Map<String, Object> balance() {
    GetAccountRequest query =
        GetAccountRequest.newBuilder().setAccountId(number("account_id")).build();
    return available(
        client.account().getAccount(query).getAccount().getCashList().stream()
            .filter(cash -> cash.getBankId() == number("bank_id"))
            .map(cash -> cash.getAvailableYuan())
            .findFirst()
            .orElse("0.00"));
  }

  private static Map<String, Object> available(String yuan) {
    return Map.of("available_yuan", Yuan.parse(yuan).toPlainString());
  }

  private Map<String, Object> events() {
    ListEventsRequest query =
        ListEventsRequest.newBuilder()
            .setFilter(filter())
            .setAfterEvent(number("after_event"))
            .setPageSize((int) number("page_size"))
            .build();
    return Map.of(
        "events",
        client
            .event()
            .listEventsPages(query)
            .items(ListEventsReply::getEventsList)
            .map(Event::getEvent)
            .toList());
  }

  private Map<String, Object> watch() {
    try (Feed feed = client.watchEvents(filter(), new FeedPosition("", number("after_event")))) {
      long left = number("count");
      while (left > 0) {
        for (Event event : feed.next().getEventsList().stream().limit(left).toList()) {
          OUTPUT.println(JSON.toJson(Map.of("event", event.getEvent())));
          left--;
        }
      }
    }
    return Map.of();
  }

  private Map<String, Object> acceptPledge() {
    PledgeRequest acceptance =
        PledgeRequest.newBuilder()
            .setPledgeId(number("pledge_id"))
            .setVersion((int) number("version"))
            .build();
    client.pledge().acceptPledge(acceptance, ids, text("payment"));
    return Map.of();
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
    return Path.of(text(key));
  }
}

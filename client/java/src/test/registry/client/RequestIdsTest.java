package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static registry.client.MockCluster.refuse;

import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import registry.client.MockCluster.Step;
import registry.v1.Cash.DepositRequest;
import registry.v1.Cash.RequestWithdrawalRequest;
import registry.v1.CashServiceGrpc;

public final class RequestIdsTest {
  private static final int SHARED_KEYS = 100;

  @Rule public final MockCluster cluster = new MockCluster();
  @Rule public final TemporaryFolder folder = new TemporaryFolder();
  private Path file;

  @Before
  public void nameTheFile() {
    file = folder.getRoot().toPath().resolve("ids");
  }

  /** Sends the same deposit as a newly started program would. */
  private RegistryException depositFailing(Step response) {
    cluster.script(CashServiceGrpc.getDepositMethod(), response);
    CashClient cash = cluster.client("a:1").cash();
    return assertThrows(
        RegistryException.class,
        () -> cash.deposit(DepositRequest.getDefaultInstance(), new RequestIds(file), "付款-1"));
  }

  @Test
  public void refusalOfAnIdFromAnEarlierRunIsUnknown() {
    Step denied = refuse(Status.PERMISSION_DENIED, "NOT_AUTHORISED");
    assertEquals(DeniedException.class, depositFailing(denied).getClass());
    assertEquals(OutcomeUnknownException.class, depositFailing(denied).getClass());
    String id = new RequestIds(file).idOf("付款-1");
    assertEquals(List.of(id, id), cluster.field("request_id"));
  }

  @Test
  public void noRejectionGivesTheKeyANewId() {
    depositFailing(refuse(Status.ALREADY_EXISTS, "REQUEST_ID_REUSED", "log_index", "7"));
    depositFailing(refuse(Status.FAILED_PRECONDITION, "SIGNATURE_NEEDED", "log_index", "8"));
    depositFailing(refuse(Status.NOT_FOUND, "UNKNOWN_ACCOUNT", "log_index", "9"));
    assertEquals(1, cluster.field("request_id").stream().distinct().count());
    assertEquals(cluster.field("request_id").get(0), new RequestIds(file).idOf("付款-1"));
  }

  @Test
  public void onlyAWriteWithANaturalKeyIsSentWithoutTheCallersId() {
    cluster.script(CashServiceGrpc.getDepositMethod(), refuse(Status.NOT_FOUND, "UNKNOWN_ACCOUNT"));
    CashClient cash = cluster.client("a:1").cash();
    List<Runnable> unnamed =
        List.of(
            () -> cash.deposit(DepositRequest.getDefaultInstance()),
            () -> cash.requestWithdrawal(RequestWithdrawalRequest.getDefaultInstance()));
    for (Runnable write : unnamed) {
      String message = assertThrows(IllegalArgumentException.class, write::run).getMessage();
      assertTrue(message, message.contains("request_id"));
    }
    DepositRequest referenced = DepositRequest.newBuilder().setBankReference("in-1").build();
    assertThrows(RejectedException.class, () -> cash.deposit(referenced));
    assertEquals(List.of("in-1"), cluster.field("bank_reference"));
    assertNotEquals(List.of(""), cluster.field("request_id"));
  }

  @Test
  public void permanentKeyKeepsItsIdUntilTheProgramRenewsIt() {
    RequestIds ids = RequestIds.permanent(file);
    CashClient cash = cluster.client("a:1").cash();
    List<RejectedException> rejections = new ArrayList<>();
    for (String reason : List.of("SIGNATURE_NEEDED", "UNKNOWN_ACCOUNT", "UNKNOWN_ACCOUNT")) {
      cluster.script(
          CashServiceGrpc.getDepositMethod(), refuse(Status.NOT_FOUND, reason, "log_index", "9"));
      rejections.add(
          assertThrows(
              RejectedException.class,
              () -> cash.deposit(DepositRequest.getDefaultInstance(), ids, "key")));
    }
    String id = ids.idOf("key");
    assertEquals(List.of(id, id, id), cluster.field("request_id"));
    assertEquals(List.of(false, true, false), rejections.stream().map(ids::renew).toList());
    assertNotEquals(id, RequestIds.permanent(file).idOf("key"));
  }

  @Test
  public void fileThatLostAnIdGivesNoIdUntilItIsRestored() throws IOException {
    RequestIds ids = new RequestIds(file);
    String id = ids.idOf("key");
    Path moved = Files.move(file, file.resolveSibling("moved"));
    assertThrows(SetupException.class, () -> ids.idOf("key"));
    assertTrue(Files.notExists(file));
    // Another process has started a new file, in which the key has another id.
    new RequestIds(file).idOf("key");
    assertThrows(SetupException.class, () -> ids.idOf("key"));
    assertThrows(SetupException.class, () -> ids.idOf("new"));
    Files.move(moved, file, StandardCopyOption.REPLACE_EXISTING);
    assertEquals(id, ids.idOf("key"));
  }

  @Test
  public void fileThatIsMovedBeforeItsFirstUseGivesNoIdUntilItIsRestored() throws IOException {
    String id = RequestIds.permanent(file).idOf("key");
    RequestIds restarted = RequestIds.permanent(file);
    Path moved = Files.move(file, file.resolveSibling("moved"));
    assertThrows(SetupException.class, () -> restarted.idOf("key"));
    Files.move(moved, file);
    assertEquals(id, restarted.idOf("key"));
  }

  @Test
  public void interruptionIsNotReportedAsAFaultOfTheFile() {
    RequestIds ids = RequestIds.permanent(file);
    Thread.currentThread().interrupt();
    SetupException error = assertThrows(SetupException.class, () -> ids.idOf("key"));
    assertTrue(Thread.interrupted());
    assertTrue(error.getMessage(), error.getMessage().startsWith("the thread was interrupted"));
  }

  @Test
  public void lateRejectionDoesNotReplaceANewerId() {
    RequestIds slow = new RequestIds(file);
    RequestIds fast = new RequestIds(file);
    String rejected = slow.idOf("key");
    fast.replace("key", rejected);
    String inUse = fast.idOf("key");
    slow.replace("key", rejected);
    assertEquals(inUse, slow.idOf("key"));
  }

  @Test
  public void incompleteLastLineIsDropped() throws IOException {
    Files.writeString(file, "old id-1\r\ntorn id-");
    RequestIds ids = new RequestIds(file);
    String id = ids.idOf("torn");
    assertEquals("id-1", ids.idOf("old"));
    assertEquals("old id-1\r\ntorn " + id + "\n", Files.readString(file));
  }

  @Test
  public void longBeginningOfADatedIdIsDropped() throws IOException {
    String incomplete = idOfAge(0).substring(0, 43);
    Files.writeString(file, "torn " + incomplete);
    assertNotEquals(incomplete, new RequestIds(file).idOf("torn"));
  }

  @Test
  public void idIsKeptIfOnlyItsLineFeedIsMissing() throws IOException {
    String id = new RequestIds(file).idOf("key");
    Files.writeString(file, Files.readString(file).strip());
    new RequestIds(file).idOf("other");
    assertEquals(id, new RequestIds(file).idOf("key"));
  }

  @Test
  public void fileThatAnotherProgramRewroteIsReadAgain() throws IOException {
    Files.writeString(file, "first id-1\n");
    RequestIds ids = new RequestIds(file);
    ids.idOf("first");
    Files.writeString(file, "other id-2\nfirst id-1\n");
    assertEquals("id-2", ids.idOf("other"));
  }

  @Test
  public void damagedFileIsRefusedAndLeftAlone() throws IOException {
    for (String content : List.of("key id-1\ndamaged\n", "key id-1\n#version 2\n")) {
      Files.writeString(file, content);
      SetupException error =
          assertThrows(SetupException.class, () -> new RequestIds(file).idOf("new"));
      assertTrue(error.getMessage(), error.getMessage().contains("line 2"));
      assertEquals(content, Files.readString(file));
    }
  }

  @Test
  public void keyThatWouldDamageTheFileIsRefused() {
    for (String key : List.of("", "a b", "a\nb", "#a", "a\u3000b", "a\ud800")) {
      assertThrows(IllegalArgumentException.class, () -> new RequestIds(file).idOf(key));
    }
  }

  private static String idOfAge(int days) {
    return "t" + Instant.now().minus(Duration.ofDays(days)).getEpochSecond() + "-" + "0".repeat(32);
  }

  @Test
  public void idThatTheLedgerMayHaveForgottenIsNotUsedAgain() throws IOException {
    String recent = idOfAge(28);
    Files.writeString(file, "recent " + recent + "\nold " + idOfAge(30) + "\n");
    assertEquals(recent, new RequestIds(file).idOf("recent"));
    assertThrows(SetupException.class, () -> new RequestIds(file).idOf("old"));
  }

  /** Waits for the end of its input, then prints the ids of all shared keys. */
  public static void main(String[] args) throws IOException {
    System.out.write('>');
    System.out.flush();
    System.in.readAllBytes();
    System.out.print(
        IntStream.range(0, SHARED_KEYS)
            .parallel()
            .mapToObj(key -> new RequestIds(Path.of(args[0])).idOf("key-" + key))
            .collect(Collectors.joining(" ")));
  }

  @Test
  public void concurrentProcessesAgreeOnEveryId() throws IOException {
    List<Process> processes = new ArrayList<>();
    for (int count = 0; count < 2; count++) {
      String program = Path.of(System.getProperty("java.home"), "bin", "java").toString();
      ProcessBuilder java =
          new ProcessBuilder(
              program, "-XX:TieredStopAtLevel=1", getClass().getName(), file.toString());
      processes.add(java.redirectError(ProcessBuilder.Redirect.INHERIT).start());
      assertEquals('>', processes.get(count).getInputStream().read());
    }
    for (Process process : processes) {
      process.getOutputStream().close();
    }
    List<String> outputs = new ArrayList<>();
    for (Process process : processes) {
      outputs.add(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    }
    assertEquals(outputs.get(0), outputs.get(1));
    assertEquals(SHARED_KEYS, Files.readAllLines(file).size());
  }
}

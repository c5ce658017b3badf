import java.nio.file.Paths;
import java.util.Arrays;
import registry.client.Identity;
import registry.client.RegistryClient;
import registry.client.RegistryException;
import registry.client.RequestIds;
import registry.client.Yuan;
import registry.v1.Cash.DepositReply;
import registry.v1.Cash.DepositRequest;

/**
 * Books a customer's deposit exactly once, however often the program is started or killed.
 *
 * <pre>java ShortBank NODES PKI BANK IDS ACCOUNT AMOUNT REFERENCE</pre>
 */
final class ShortBank {
  public static void main(String[] args) {
    String reference = args[6];
    try (RegistryClient client =
        RegistryClient.connect(
            Arrays.asList(args[0].split(",")),
            Identity.fromPki(Paths.get(args[1]), "bank-" + args[2]))) {
      DepositRequest deposit =
          DepositRequest.newBuilder()
              .setBankId(Integer.parseInt(args[2]))
              .setAccountId(Long.parseLong(args[4]))
              .setAmountYuan(Yuan.format(Yuan.parse(args[5])))
              .setBankReference(reference)
              .build();
      RequestIds ids = new RequestIds(Paths.get(args[3]));
      DepositReply reply = client.cash().deposit(deposit, ids, "deposit/" + reference);
      String available = reply.getBalance().getAvailableYuan();
      System.out.println(reference + ": booked, " + available + " yuan available");
    } catch (RegistryException | IllegalArgumentException error) {
      System.err.println(error.getMessage());
      System.exit(1);
    }
  }
}

package registry.client;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.List;
import registry.v1.Cash.GetPaymentInstructionsReply;
import registry.v1.Cash.GetPaymentInstructionsRequest;
import registry.v1.Cash.PaymentLine;
import registry.v1.CashServiceGrpc;

/** Reads a bank's payment instructions, and checks the lines against the totals and the hash. */
final class PaymentInstructions {
  private PaymentInstructions() {}

  static GetPaymentInstructionsReply read(Calls calls, GetPaymentInstructionsRequest request) {
    List<GetPaymentInstructionsReply> parts =
        calls.collect(
            calls.retries(CashServiceGrpc.getGetPaymentInstructionsMethod(), Nodes.Route.ANY),
            request,
            PaymentInstructions::isComplete);
    GetPaymentInstructionsReply.Builder joined =
        parts.get(parts.size() - 1).toBuilder().clearLines();
    parts.forEach(part -> joined.addAllLines(part.getLinesList()));
    GetPaymentInstructionsReply instructions = joined.build();
    if (!isConsistent(instructions)) {
      throw new InvalidResponseException(
          "GetPaymentInstructions: the lines do not match the totals or the hash; do not pay them");
    }
    return instructions;
  }

  private static boolean isComplete(List<GetPaymentInstructionsReply> parts) {
    long lines = parts.stream().mapToLong(GetPaymentInstructionsReply::getLinesCount).sum();
    return !parts.isEmpty() && lines == parts.get(parts.size() - 1).getLineCount();
  }

  private static boolean isConsistent(GetPaymentInstructionsReply instructions) {
    Digest digest =
        Digest.ofDay("registry.v1.payments", LocalDate.parse(instructions.getDate()))
            .int32(instructions.getBankId())
            .int32(instructions.getLinesCount());
    BigDecimal received = Yuan.ofFen(0);
    BigDecimal paid = Yuan.ofFen(0);
    long previousAccount = -1;
    for (PaymentLine line : instructions.getLinesList()) {
      if (line.getAccountId() <= previousAccount) {
        return false;
      }
      previousAccount = line.getAccountId();
      BigDecimal net = Yuan.parse(line.getNetYuan());
      digest.int64(line.getAccountId()).int64(Yuan.toFen(net));
      received = received.add(net.max(BigDecimal.ZERO));
      paid = paid.subtract(net.min(BigDecimal.ZERO));
    }
    String net = Yuan.format(received.subtract(paid));
    return digest.finish().equals(instructions.getPaymentsSha256())
        && instructions.getReceivedYuan().equals(Yuan.format(received))
        && instructions.getPaidYuan().equals(Yuan.format(paid))
        && instructions.getNetYuan().equals(net)
        && instructions.getInterbankYuan().equals(net);
  }
}

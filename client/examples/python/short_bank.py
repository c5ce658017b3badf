"""A bank books an incoming payment once, however often this program is started.

python short_bank.py NODES PKI BANK IDS ACCOUNT AMOUNT REFERENCE
"""

import sys

from carbon_registry import Identity, Registry, RegistryError, RequestIds, parse_yuan

nodes, pki, bank, ids, account, amount, reference = sys.argv[1:]
try:
    with Registry(nodes, Identity.from_pki(pki, f"bank-{bank}")) as registry:
        reply = registry.cash.deposit(
            # The id is on disk before the request is sent, and a restart finds it again.
            request_id=RequestIds(ids).get(reference),
            account_id=int(account),
            bank_id=int(bank),
            amount_yuan=parse_yuan(amount),
            bank_reference=reference,
        )
except (RegistryError, ValueError) as error:
    sys.exit(str(error))
print(f"{reference}: booked, {parse_yuan(reply.balance.available_yuan)} yuan available")

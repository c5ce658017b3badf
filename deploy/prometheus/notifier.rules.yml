# Alerts for `registryctl notify`. Load this file only if you run the notifier.
groups:
  - name: registry-notifier
    rules:
      - alert: RegistryNoticesStuck
        expr: time() - (registry_oldest_notice_timestamp_seconds > 0) > 15 * 60
        labels:
          severity: page
        annotations:
          summary: "A notice has waited for more than 15 minutes"
          runbook: docs/operation/notifications.md

      - alert: RegistryNotifierSilent
        expr: >-
          time() - registry_notifier_read_timestamp_seconds > 10 * 60
          or absent(registry_notifier_read_timestamp_seconds)
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "The notifier has not read the registry for 15 minutes, or reports no metrics"
          runbook: docs/operation/notifications.md

      - alert: RegistryInboxUnreadable
        expr: registry_notifier_unreadable_inboxes > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "The notifier cannot read a contact's inbox, so that person gets no notices"
          runbook: docs/operation/notifications.md

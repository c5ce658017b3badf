# `promtool test rules notifier.test.yml`, or `make alerts`.
rule_files:
  - notifier.rules.yml
evaluation_interval: 1m

tests:
  - name: an old notice pages, and an empty queue does not
    interval: 1m
    input_series:
      - series: registry_oldest_notice_timestamp_seconds{instance="stuck"}
        values: 60x30
      - series: registry_oldest_notice_timestamp_seconds{instance="empty"}
        values: 0x30
    alert_rule_test:
      - eval_time: 15m
        alertname: RegistryNoticesStuck
      - eval_time: 20m
        alertname: RegistryNoticesStuck
        exp_alerts:
          - exp_labels: { instance: stuck, severity: page }
            exp_annotations:
              summary: "A notice has waited for more than 15 minutes"
              runbook: docs/operation/notifications.md

  - name: a notifier that has stopped reading pages
    interval: 1m
    input_series:
      - series: registry_notifier_read_timestamp_seconds{instance="stopped"}
        values: 60x30
      - series: registry_notifier_read_timestamp_seconds{instance="running"}
        values: 0+60x30
    alert_rule_test:
      - eval_time: 20m
        alertname: RegistryNotifierSilent
        exp_alerts:
          - exp_labels: { instance: stopped, severity: page }
            exp_annotations: &silent
              summary: "The notifier has not read the registry for 15 minutes, or reports no metrics"
              runbook: docs/operation/notifications.md

  - name: a notifier without metrics pages
    interval: 1m
    alert_rule_test:
      - eval_time: 10m
        alertname: RegistryNotifierSilent
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: *silent

  - name: a contact whose inbox cannot be read raises a ticket
    interval: 1m
    input_series:
      - series: registry_notifier_unreadable_inboxes{instance="wrong"}
        values: 1x10
      - series: registry_notifier_unreadable_inboxes{instance="right"}
        values: 0x10
    alert_rule_test:
      - eval_time: 10m
        alertname: RegistryInboxUnreadable
        exp_alerts:
          - exp_labels: { instance: wrong, severity: ticket }
            exp_annotations:
              summary: "The notifier cannot read a contact's inbox, so that person gets no notices"
              runbook: docs/operation/notifications.md

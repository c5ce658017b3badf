# Use this file as the configuration of Prometheus, or copy its two keys into your own.
rule_files: [registry.rules.yml]
scrape_configs:
  - job_name: "@CLUSTER_ID@"
    scrape_interval: 15s
    file_sd_configs:
      - files: [targets.yml]

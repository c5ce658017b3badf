# Makes Grafana load the registry's dashboards. Copy this file to
# /etc/grafana/provisioning/dashboards/registry.yml, copy the JSON files of one language or of both
# languages to the path below, and restart Grafana.
apiVersion: 1
providers:
  - name: carbon-registry
    folder: Carbon registry
    type: file
    options:
      path: /var/lib/grafana/dashboards/registry

# The Kubernetes manifests that both cities share. docs/operation/containers.md explains how to install them.
resources: [nodes.yaml, services.yaml, budget.yaml]
configMapGenerator:
  - name: configuration
    files: [registry.toml]
labels:
  - pairs: { app.kubernetes.io/name: carbon-registry }
    includeSelectors: true

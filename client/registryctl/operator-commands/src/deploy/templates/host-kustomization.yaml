resources: [node.yaml]
configMapGenerator:
  - name: "registry-@NAME@"
    files: ["registry.toml=@NAME@.toml"]

resources: [../base]
labels:
  - pairs: { city: shanghai }
    includeSelectors: true
configMapGenerator:
  # POD=ID NAME: the node that runs in each pod. An id or a name is never used twice.
  - name: places
    literals:
      - sh-1=11 sh-1
      - sh-2=12 sh-2
      - sh-3=13 sh-3
patches:
  - target: { kind: StatefulSet }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: sh }
      - { op: replace, path: /spec/template/spec/volumes/0/secret/secretName, value: shanghai-tls }
      - { op: replace, path: /spec/template/spec/volumes/3/secret/secretName, value: shanghai-tls }
  - target: { kind: Service|PodDisruptionBudget, name: peers|nodes }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: shanghai }
  - target: { kind: Service, name: clients }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: shanghai-clients }
  - target: { kind: ConfigMap, name: configuration }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: shanghai-configuration }

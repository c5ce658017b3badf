resources: [../base]
labels:
  - pairs: { city: wuhan }
    includeSelectors: true
configMapGenerator:
  # POD=ID NAME: the node that runs in each pod. An id or a name is never used twice.
  - name: places
    literals:
      - wh-1=21 wh-1
      - wh-2=22 wh-2
      - wh-3=23 wh-3
patches:
  - target: { kind: StatefulSet }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: wh }
      - { op: replace, path: /spec/template/spec/volumes/0/secret/secretName, value: wuhan-tls }
      - { op: replace, path: /spec/template/spec/volumes/3/secret/secretName, value: wuhan-tls }
  - target: { kind: Service|PodDisruptionBudget, name: peers|nodes }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: wuhan }
  - target: { kind: Service, name: clients }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: wuhan-clients }
  - target: { kind: ConfigMap, name: configuration }
    options: { allowNameChange: true }
    patch: |-
      - { op: replace, path: /metadata/name, value: wuhan-configuration }

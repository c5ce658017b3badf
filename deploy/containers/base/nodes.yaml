apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: nodes # Each city renames it, so that the pods are named like sh-1 to sh-3.
spec:
  serviceName: peers
  replicas: 3
  ordinals: { start: 1 }
  # Start all pods together. No pod is ready before the bootstrap, which needs every node.
  podManagementPolicy: Parallel
  # Applying a change restarts no pod; the operator restarts them with `restart_pods`. A rolling
  # update ignores the disruption budget and stops a healthy pod even while another pod is down,
  # which leaves the city without a quorum.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  # Keep the ledger's volumes when the StatefulSet is deleted or scaled down.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  template:
    metadata:
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7300"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          # The loss of one machine must not stop two nodes of a city.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: {} }
      containers:
        - name: node
          image: carbon-registry
          # The city's ConfigMap `places` assigns a node id and name to each pod. A pod that lost its
          # volume needs a new id and name, because the cluster never accepts the old id again.
          command:
            - sh
            - -euc
            - |
              set -- $(cat "/etc/registry/places/$POD") "$@"
              export REGISTRY__NODE__ID="$1" REGISTRY__NODE__NAME="$2"
              shift 2
              exec "$@"
            - sh
          args: [registry-node, --config, /etc/registry/registry.toml]
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: REGISTRY__NODE__CITY
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['city']" } }
            - { name: REGISTRY__TLS__CLIENT_CA, value: /etc/registry/authorities/client-ca.pem }
            - { name: REGISTRY__TLS__PEER_CA, value: /etc/registry/authorities/peer-ca.pem }
          ports:
            - { name: client, containerPort: 7100 }
            - { name: peer, containerPort: 7200 }
            - { name: metrics, containerPort: 7300 }
          # Opening the ledger of a large registry takes minutes.
          startupProbe:
            httpGet: { port: metrics, path: /metrics }
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { port: metrics, path: /metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { port: metrics, path: /serving }
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: { cpu: "1", memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/registry }
            - { name: configuration, mountPath: /etc/registry/registry.toml, subPath: registry.toml }
            - { name: places, mountPath: /etc/registry/places }
            # A pod mounts only its own node's keys. Renewed keys take effect after a restart.
            - { name: tls, mountPath: /etc/registry/tls/client.pem, subPathExpr: $(POD).client.pem }
            - { name: tls, mountPath: /etc/registry/tls/client.key, subPathExpr: $(POD).client.key }
            - { name: tls, mountPath: /etc/registry/tls/peer.pem, subPathExpr: $(POD).peer.pem }
            - { name: tls, mountPath: /etc/registry/tls/peer.key, subPathExpr: $(POD).peer.key }
            - { name: tls, mountPath: /etc/registry/tls/cosigner.key, subPathExpr: $(POD).cosigner.key }
            - { name: tls, mountPath: /etc/registry/tls/log.key, subPath: log.key }
            # Kubernetes updates a mounted folder with its Secret, so a revocation needs no restart.
            - { name: authorities, mountPath: /etc/registry/authorities }
      volumes:
        - name: tls
          secret: { secretName: tls, defaultMode: 0440 }
        - name: configuration
          configMap: { name: configuration }
        - name: places
          configMap: { name: places }
        - name: authorities
          secret:
            secretName: tls
            optional: true
            items:
              - { key: client-ca.pem, path: client-ca.pem }
              - { key: client-ca.crl, path: client-ca.crl }
              - { key: peer-ca.pem, path: peer-ca.pem }
              - { key: peer-ca.crl, path: peer-ca.crl }
              - { key: accepted-policies.txt, path: accepted-policies.txt }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Gi } }

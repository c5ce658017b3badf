apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "registry-@NAME@"
spec:
  serviceName: "registry-@NAME@"
  replicas: @REPLICAS@
  # Applying a change restarts no pod, because the nodes must be restarted one at a time.
  updateStrategy: { type: OnDelete }
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: { app.kubernetes.io/name: carbon-registry, node: "@NAME@" }
  template:
    metadata:
      labels: { app.kubernetes.io/name: carbon-registry, node: "@NAME@", city: "@CITY@" }
    spec:
      # The node must have the address that the topology gives to its host.
      hostNetwork: true
      nodeSelector: { carbon-registry/node: "@NAME@" }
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
      containers:
        - name: node
          image: "@IMAGE@"
          ports:
            - { name: client, containerPort: @CLIENT_PORT@ }
            - { name: peer, containerPort: @PEER_PORT@ }
            - { name: metrics, containerPort: @METRICS_PORT@ }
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
            - { name: tls, mountPath: /etc/registry/tls }
      volumes:
        - name: configuration
          configMap: { name: "registry-@NAME@" }
        - name: tls
          secret: { secretName: "registry-@NAME@-tls", defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Gi } }

# The pod in which one operator runs registryctl, because the nodes' names resolve only inside
# Kubernetes. `start_operator_pod` in operator.sh fills in the name and the image.
apiVersion: v1
kind: Pod
metadata:
  name: "@OPERATOR@"
  labels: { app.kubernetes.io/name: carbon-registry-operator }
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: registryctl
      image: "@IMAGE@"
      # A forgotten pod ends after 12 hours, and Kubernetes then removes the operator's key.
      command: [sleep, "43200"]
      workingDir: /pki
      env:
        - { name: REGISTRY_IDENTITY, value: "/pki/@OPERATOR@" }
        # registryctl stores its request ids there, and the root file system is read-only.
        - { name: XDG_STATE_HOME, value: /pki/state }
        # The pods' own names work without a quorum. The Services for clients do not.
        - name: REGISTRY_ENDPOINTS
          value: sh-1.shanghai:7100,sh-2.shanghai:7100,sh-3.shanghai:7100,wh-1.wuhan:7100,wh-2.wuhan:7100,wh-3.wuhan:7100
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: identity, mountPath: /pki }
  volumes:
    - name: identity
      emptyDir: { medium: Memory }

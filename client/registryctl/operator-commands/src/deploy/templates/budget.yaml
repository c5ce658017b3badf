apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "registry-@CITY@"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: carbon-registry, city: "@CITY@" }

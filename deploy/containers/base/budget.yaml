# Allows one eviction at a time, because writes stop when two of a city's three nodes are down.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nodes
spec:
  maxUnavailable: 1
  selector: { matchLabels: {} }

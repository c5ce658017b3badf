# Gives each pod a name such as sh-1.shanghai, whether it is ready or not. The nodes use these names
# to reach each other, and operators use them for the bootstrap and for a recovery.
apiVersion: v1
kind: Service
metadata:
  name: peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - { name: peer, port: 7200 }
    - { name: client, port: 7100 }
    - { name: metrics, port: 7300 }
---
# For clients: any ready pod of the city. It has no ready endpoint while the cluster has no quorum.
apiVersion: v1
kind: Service
metadata:
  name: clients
spec:
  ports:
    - { name: client, port: 7100 }

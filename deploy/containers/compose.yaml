# Six nodes in two cities on one machine, to try the image. It needs Docker 26 or later.
# docs/operation/containers.md has the commands.
name: carbon-registry

x-image: &image
  image: carbon-registry
  build: { context: ../.., dockerfile: deploy/containers/Dockerfile }

x-node: &node
  <<: *image
  restart: on-failure
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on: { pki: { condition: service_completed_successfully } }

services:
  # Creates development TLS certificates, in one folder for each node.
  pki:
    <<: *image
    entrypoint: [sh, -euc]
    command:
      - |
        [ ! -e /pki/all ] || exit 0
        rm -rf /pki/new /pki/?h-?
        registryctl pki init --out /pki/new
        for node in sh-1 sh-2 sh-3 wh-1 wh-2 wh-3; do
          mkdir /pki/$$node
          cp /pki/new/*-ca.pem /pki/new/nodes/$$node/* /pki/$$node
        done
        mv /pki/new /pki/all
    volumes: [pki:/pki]

  # Runs registryctl as an operator. To use another identity, pass an option such as
  # `-e REGISTRY_IDENTITY=/pki/all/exchange-sh`.
  ctl:
    <<: *image
    profiles: [ctl]
    entrypoint: [registryctl]
    environment:
      REGISTRY_ENDPOINTS: sh-1.shanghai:7100,wh-1.wuhan:7100
      REGISTRY_IDENTITY: /pki/all/operator-1
    volumes: [pki:/pki:ro]

  sh-1:
    <<: *node
    environment: { REGISTRY__NODE__ID: 11, REGISTRY__NODE__NAME: sh-1, REGISTRY__NODE__CITY: shanghai }
    networks: { default: { aliases: [sh-1.shanghai] } }
    volumes:
      - sh-1:/var/lib/registry
      - { type: volume, source: pki, target: /etc/registry/tls, read_only: true, volume: { subpath: sh-1 } }

  sh-2:
    <<: *node
    environment: { REGISTRY__NODE__ID: 12, REGISTRY__NODE__NAME: sh-2, REGISTRY__NODE__CITY: shanghai }
    networks: { default: { aliases: [sh-2.shanghai] } }
    volumes:
      - sh-2:/var/lib/registry
      - { type: volume, source: pki, target: /etc/registry/tls, read_only: true, volume: { subpath: sh-2 } }

  sh-3:
    <<: *node
    environment: { REGISTRY__NODE__ID: 13, REGISTRY__NODE__NAME: sh-3, REGISTRY__NODE__CITY: shanghai }
    networks: { default: { aliases: [sh-3.shanghai] } }
    volumes:
      - sh-3:/var/lib/registry
      - { type: volume, source: pki, target: /etc/registry/tls, read_only: true, volume: { subpath: sh-3 } }

  wh-1:
    <<: *node
    environment: { REGISTRY__NODE__ID: 21, REGISTRY__NODE__NAME: wh-1, REGISTRY__NODE__CITY: wuhan }
    networks: { default: { aliases: [wh-1.wuhan] } }
    volumes:
      - wh-1:/var/lib/registry
      - { type: volume, source: pki, target: /etc/registry/tls, read_only: true, volume: { subpath: wh-1 } }

  wh-2:
    <<: *node
    environment: { REGISTRY__NODE__ID: 22, REGISTRY__NODE__NAME: wh-2, REGISTRY__NODE__CITY: wuhan }
    networks: { default: { aliases: [wh-2.wuhan] } }
    volumes:
      - wh-2:/var/lib/registry
      - { type: volume, source: pki, target: /etc/registry/tls, read_only: true, volume: { subpath: wh-2 } }

  wh-3:
    <<: *node
    environment: { REGISTRY__NODE__ID: 23, REGISTRY__NODE__NAME: wh-3, REGISTRY__NODE__CITY: wuhan }
    networks: { default: { aliases: [wh-3.wuhan] } }
    volumes:
      - wh-3:/var/lib/registry
      - { type: volume, source: pki, target: /etc/registry/tls, read_only: true, volume: { subpath: wh-3 } }

volumes:
  pki:
  sh-1:
  sh-2:
  sh-3:
  wh-1:
  wh-2:
  wh-3:

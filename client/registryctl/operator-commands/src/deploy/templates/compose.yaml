name: carbon-registry

services:
  node:
    image: "@IMAGE@"
    # Published ports would bypass the host's firewall rules.
    network_mode: host
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits: { nofile: 65536 }
    volumes:
      - data:/var/lib/registry
      - ./@NAME@.toml:/etc/registry/registry.toml:ro
      - /etc/registry/tls:/etc/registry/tls:ro

volumes:
  data: { name: "registry-@NAME@" }

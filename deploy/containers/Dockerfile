# Builds one image with registry-node and registryctl:
#   docker build -f deploy/containers/Dockerfile -t carbon-registry .
FROM docker.io/library/rust:1.100-bookworm AS build
ENV REGISTRY_CACHE=/cache CARGO_TARGET_DIR=/target
WORKDIR /source
COPY . .
RUN .ci/setup && . /cache/build.env && \
    cargo build --locked --release -p registry-node -p registryctl --bins && \
    install -D -s -t /programs /target/release/registry-node /target/release/registryctl

FROM docker.io/library/debian:bookworm-slim
# The user has a fixed numeric id, so that Kubernetes can verify that it is not root.
RUN groupadd --gid 10001 registry && \
    useradd --uid 10001 --gid 10001 --no-create-home --home-dir /var/lib/registry --shell /usr/sbin/nologin registry && \
    install -d -o registry -g registry -m 0700 /var/lib/registry /pki && \
    install -d -m 0755 /etc/registry/tls
COPY --from=build /programs/ /usr/bin/
COPY deploy/containers/base/registry.toml /etc/registry/
USER 10001:10001
WORKDIR /var/lib/registry
EXPOSE 7100 7200 7300
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
    CMD ["registry-node", "health", "--config", "/etc/registry/registry.toml"]
ENTRYPOINT ["registry-node"]
CMD ["--config", "/etc/registry/registry.toml"]

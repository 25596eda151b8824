# The image of postgres.yaml: Debian's PostgreSQL 15 and Patroni.
FROM debian:12-slim
ARG PACKAGES="postgresql-15 patroni python3-kubernetes curl tini"
RUN groupadd --gid 999 postgres && useradd --uid 999 --gid 999 --home-dir /var/lib/postgresql postgres && \
    apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $PACKAGES && \
    rm -rf /var/lib/apt/lists/* /var/lib/postgresql/15 /etc/ssl/private/*
USER 999:999

# SPDX-License-Identifier: Apache-2.0
# Builds the images of `make image` and `make image-slim` on any machine with Docker. From the top of the source tree:
#   docker build -f deploy/Dockerfile [--target slim|cli] [--platform linux/arm64] -t NAME .
# For the archive of `make portable`, give --target portable --output DIR.

# This is Debian 12 with Go, which builds Helm and kubectl. The Makefile installs the other packages.
FROM golang:1.27-bookworm AS source
WORKDIR /src
COPY . .
ARG SOURCE_URL=
ENV SOURCE_URL=$SOURCE_URL
RUN make deb

FROM source AS portable-files
RUN make portable OUT=/archive

FROM scratch AS portable
COPY --from=portable-files /archive/ /

FROM source AS slim-files
RUN make image-slim && tools/package/unpack build/neoset-image-slim.tar /image

FROM source AS full-files
RUN make image && tools/package/unpack build/neoset-image.tar /image

# The controller's own Helm may be Helm 3, which cannot deploy a NeoSet.
FROM source AS cli-files
RUN cp "$(tests/e2e/tools/build kubectl)/kubectl" "$(tools/helm 4)" build

# A shell with neosetctl, neoset-audit, neoset-history, kubectl and Helm 4.
FROM debian:12 AS cli
COPY --from=cli-files /src/build/kubectl /src/build/helm /usr/local/bin/
COPY --from=source /src/build/*.deb /tmp/
RUN apt-get update && apt-get install -y /tmp/*.deb && rm -r /tmp/*.deb /var/lib/apt/lists/*
WORKDIR /work

FROM scratch AS settings
# The builder does not get .git, so pass --build-arg COMMIT=$(tools/version --commit).
ARG COMMIT=
LABEL org.opencontainers.image.revision=$COMMIT
USER 65532:65532
ENV PATH=/usr/local/bin:/usr/bin:/bin NEOSET_JOURNAL=/var/lib/neoset/journal.db
EXPOSE 9780
ENTRYPOINT ["neoset-controller"]

FROM settings AS slim
COPY --from=slim-files /image/ /

FROM settings AS full
COPY --from=full-files /image/ /

# target     built by          the image runs                                      needs
# ---------  ----------------  --------------------------------------------------  -----------------
# (default)  docker build .    the reference node, compiled from this source       GO_IMAGE
# node       make image        the reference node                                  bin/
# agent      make image        the agent that injects faults beside a node         bin/
# senkei     make image-farm   senkei, in the pods of a campaign                   bin/
# go         make image-go     senkei with Go, to simulate Go stores without root  bin/ and GO_IMAGE
#
# The stages prebuilt, empty and compiled only serve those targets. `senkei run` needs none of these images.
#
# bin/ holds the static binaries of `make build`. Where this system is not Linux, the argument ON is the suffix of the
# binaries for Linux, such as -linux-arm64 on a Mac.
ARG GO_IMAGE=golang:1.26

# The classic builder runs every stage before its target, even without bin/. So it gets placeholders, which the binaries
# replace. BuildKit, which sets BUILDPLATFORM, skips unused stages and can report a missing binary.
FROM scratch AS prebuilt
ARG BUILDPLATFORM
WORKDIR /bin${BUILDPLATFORM:+-unused}
COPY Dockerfile senkei
COPY Dockerfile senkei-agent
COPY Dockerfile senkei-node
# A pattern may match nothing, as long as another source exists.
COPY Dockerfile bi[n] /bin/

FROM scratch AS agent
ARG ON
COPY --from=prebuilt bin/senkei-agent${ON} /senkei-agent
ENTRYPOINT ["/senkei-agent"]

FROM scratch AS empty
WORKDIR /data

FROM scratch AS node
ARG ON
COPY --from=prebuilt bin/senkei-node${ON} /senkei-node
# A fresh volume on /data inherits its owner from here.
COPY --from=empty --chown=65534:65534 /data /data
USER 65534:65534
ENTRYPOINT ["/senkei-node"]

FROM scratch AS senkei
# senkei-with-bugs exists only if a campaign needs it. On other systems than Linux, BIN is bin/linux.
ARG BIN=bin
COPY --from=prebuilt ${BIN}/senkei ${BIN}/senkei-node ${BIN}/senkei-with-bugs* /
USER 65534:65534
ENTRYPOINT ["/senkei"]

# Senkei with Go, in which `senkei sim` needs neither root nor any privilege. A senkei on a Mac makes this image by
# itself, from the lines below. The stage follows the other targets, so that they need no GO_IMAGE.
FROM ${GO_IMAGE} AS go
ARG GOMODCACHE=/senkei-cache/modules
# A fresh volume inherits the mode of its folder, so any user can keep the caches in one.
RUN mkdir -p -m 1777 /senkei-cache "$GOMODCACHE"
ENV HOME=/senkei-cache XDG_CACHE_HOME=/senkei-cache XDG_CONFIG_HOME=/senkei-cache/config
ENV GOCACHE=/senkei-cache/go-build GOMODCACHE=${GOMODCACHE}
ARG BIN=bin
COPY --from=prebuilt ${BIN}/senkei /usr/local/bin/senkei
USER 65534:65534
ENTRYPOINT ["/usr/local/bin/senkei"]

FROM ${GO_IMAGE} AS compiled
ARG GOPROXY
WORKDIR /source
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /senkei-node ./cmd/senkei-node

# The default target. Without arguments, it runs a cluster of one node.
FROM scratch
COPY --from=compiled /senkei-node /senkei-node
COPY --from=empty --chown=65534:65534 /data /data
USER 65534:65534
EXPOSE 8080
ENTRYPOINT ["/senkei-node"]
CMD ["--id=n1", "--peers=n1=127.0.0.1:7000", "--client-listen=0.0.0.0:8080", "--advertise=127.0.0.1:8080", "--data=/data"]

# The images of one node, of its agent, of senkei itself for the pods of a campaign, and of senkei with Go. `make build`
# must have put the static binaries into bin/. Only the last needs another image. `senkei run` needs none of them.
# ON is how the names of those for Linux end where this is another system, such as -linux-arm64 on a Mac.
ARG GO_IMAGE=golang:1.26

FROM scratch AS agent
ARG ON
COPY bin/senkei-agent${ON} /senkei-agent
ENTRYPOINT ["/senkei-agent"]

FROM scratch AS empty
WORKDIR /data

FROM scratch AS node
ARG ON
COPY bin/senkei-node${ON} /senkei-node
# A fresh volume on /data inherits its owner from here.
COPY --from=empty --chown=65534:65534 /data /data
USER 65534:65534
ENTRYPOINT ["/senkei-node"]

FROM scratch AS senkei
# That with bugs is there where a campaign needs it. On other systems than Linux, BIN is bin/linux.
ARG BIN=bin
COPY ${BIN}/senkei ${BIN}/senkei-node ${BIN}/senkei-with-bugs* /
USER 65534:65534
ENTRYPOINT ["/senkei"]

# Senkei with Go, in which `senkei sim` needs neither root nor any privilege. A senkei on a Mac makes this image by
# itself, from the lines below. The stage comes last, so that the classic builder needs no GO_IMAGE for the others.
FROM ${GO_IMAGE} AS go
ARG GOMODCACHE=/senkei-cache/modules
# A fresh volume inherits the mode of its folder, so any user can keep the caches in one.
RUN mkdir -p -m 1777 /senkei-cache "$GOMODCACHE"
ENV HOME=/senkei-cache XDG_CACHE_HOME=/senkei-cache XDG_CONFIG_HOME=/senkei-cache/config
ENV GOCACHE=/senkei-cache/go-build GOMODCACHE=${GOMODCACHE}
ARG BIN=bin
COPY ${BIN}/senkei /usr/local/bin/senkei
USER 65534:65534
ENTRYPOINT ["/usr/local/bin/senkei"]

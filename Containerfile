# The container image (docs/operating/install.md). It has etcd's paths, so that installers can run it in etcd's place.
#
#   podman build -t lockstep/etcd:3.7.1 .
#
# `ninja -C build image` runs only the second stage, on the programs of that build directory.
ARG BASE=debian:12
FROM $BASE AS build
COPY . /source
WORKDIR /source
RUN bash -ec 'root=$PWD; . .ci/prepare.sh; require_packages $(debian_packages build) ca-certificates; configure build ""' && \
    ninja -C build image-root && mv build/image-root /image-root

FROM scratch
COPY --from=build /image-root /
ENV PATH=/usr/local/bin
WORKDIR /var/lib/etcd
EXPOSE 2379 2380
CMD ["/usr/local/bin/etcd"]

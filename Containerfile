# The container image (docs/operating/install.md). It has etcd's paths, so that installers can run it in etcd's place.
#
#   podman build -t lockstep/etcd:3.7.1 .
#
# `ninja -C build image` runs only the second stage, on the programs of that build directory.
ARG BASE=debian:12
FROM $BASE AS build
# With it, ./run downloads GCC 16 and Python 3.15.
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates
COPY . /source
WORKDIR /source
RUN ./run --build image-root && mv build/image-root /image-root

FROM scratch
COPY --from=build /image-root /
ENV PATH=/usr/local/bin
WORKDIR /var/lib/etcd
EXPOSE 2379 2380
CMD ["/usr/local/bin/etcd"]

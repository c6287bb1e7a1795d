#!/bin/busybox sh
# Process 1 of the guest. It sets up the machine, and then runs the commands that guest.py sends.
set -e
if [ $$ -ne 1 ]; then
  echo 'This script runs only as process 1 of the guest. Run `./test --nightly kubelet`.' >&2
  exit 2
fi

export PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
/bin/busybox mount -t proc proc /proc
/bin/busybox --install -s
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t tmpfs tmpfs /run
mount --make-rshared /
# The kubelet looks up the root device under the name that /proc/mounts gives it.
ln -s nvme0n1 /dev/root
modprobe -a overlay veth virtio_pci virtio_console
ip link set lo up

# The driver adds the port asynchronously.
until [ -e /dev/vport0p1 ]; do sleep 0.1; done
exec 3<>/dev/vport0p1
echo 'the guest accepts commands'

# A request is a line with a script in Base64. A response is a line with the sizes of two outputs and the exit code, and then the outputs.
while read -r request <&3; do
  status=0
  sh -ec "$(echo "$request" | base64 -d)" </dev/null >/run/stdout 2>/run/stderr 3>&- || status=$?
  echo $(stat -c %s /run/stdout /run/stderr) $status | cat - /run/stdout /run/stderr >&3
done

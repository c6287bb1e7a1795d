# Configuration file of lockstepd.service.
#
# Most keys have the names of the flags in `lockstepd --help`. After a change, run:
#   lockstepd --check --config-file /etc/lockstep/lockstepd.yml
#   systemctl restart lockstepd

# Each member of a cluster needs a unique name.
name: default
data-dir: /var/lib/lockstep/member

# These URLs are reachable only from this machine. To serve other machines, put this machine's IP address in all four.
listen-client-urls: http://localhost:2379
advertise-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380
initial-advertise-peer-urls: http://localhost:2380

# For a cluster of several members, list all of them, identically on every machine, and choose a token that
# no other cluster uses. These settings apply only at the first start.
#initial-cluster: first=http://10.0.0.1:2380,second=http://10.0.0.2:2380,third=http://10.0.0.3:2380
#initial-cluster-token: my-cluster
#initial-cluster-state: new

# TLS for clients and peers. Without it, anyone who can reach the ports can read and write.
#client-transport-security:
#  cert-file: /etc/lockstep/server.crt
#  key-file: /etc/lockstep/server.key
#  trusted-ca-file: /etc/lockstep/ca.crt
#  client-cert-auth: true
#peer-transport-security:
#  cert-file: /etc/lockstep/peer.crt
#  key-file: /etc/lockstep/peer.key
#  trusted-ca-file: /etc/lockstep/ca.crt
#  client-cert-auth: true

# Store size at which the member raises the NOSPACE alarm and rejects puts, in bytes. 0 means 2 GiB.
#quota-backend-bytes: 0

# Memory that the member may use, in bytes or with a unit. The default is 75% of the machine's or container's memory.
#memory-limit: 2GiB

# Automatic compaction. This example keeps one hour of history. The default retention, 0, disables it.
#auto-compaction-mode: periodic
#auto-compaction-retention: "1h"

# Record all inputs, so that `lockstep replay` can reproduce a crash. With renewal, the members restart themselves, one at a time,
# to begin a new recording. Choose at least ten times the size of the data directory.
#flight-recorder-bytes: 32GiB
#flight-recorder-renew: true
# A cluster of one or two members also needs this. Its clients wait during each restart.
#flight-recorder-renew-without-quorum: true

#log-level: info

#!/bin/sh
# Runs Patroni member p1 or p2 against `quorarium serve --client p1 --client p2`. See docs/guides/test-your-client.md.
# Writes the configuration and the PostgreSQL data to ./patroni. PostgreSQL trusts every local connection, so use this
# for local tests only.
set -eu

# Each member uses the etcd ports of its own `--client`, so `isolate client p1` affects only p1.
case ${1:-} in
    1) hosts=127.0.0.1:2389,127.0.0.1:22389,127.0.0.1:32389 ;;
    2) hosts=127.0.0.1:2399,127.0.0.1:22399,127.0.0.1:32399 ;;
    *) echo "usage: $0 1|2" >&2; exit 2 ;;
esac
mkdir -p patroni
cd patroni

cat > "p$1.yml" <<END
scope: demo
name: p$1
restapi: {listen: "127.0.0.1:801$1", connect_address: "127.0.0.1:801$1"}
etcd3: {hosts: "$hosts"}
watchdog: {mode: "off"}
bootstrap: {dcs: {ttl: 20, loop_wait: 2, retry_timeout: 9}}
postgresql:
  listen: 127.0.0.1:544$1
  connect_address: 127.0.0.1:544$1
  data_dir: p$1
  pgpass: p$1.pgpass
  parameters: {unix_socket_directories: .}
  authentication: {superuser: {username: postgres}, replication: {username: replicator, password: test}}
  pg_hba: [local all all trust, host all all 127.0.0.1/32 trust, host replication all 127.0.0.1/32 trust]
END
exec patroni "p$1.yml"

#!/bin/sh
# The entry point of the image. A broker that is started as root gets its volume, and runs as user 999.
set -eu

case $(id -u):${1:-} in
  0:rabbitmq-server | 0:coney)
    # Files that are mounted read-only keep their owner.
    find /var/lib/rabbitmq ! -user coney -exec chown --no-dereference coney:coney {} + || true
    exec setpriv --reuid coney --regid coney --clear-groups "$@"
    ;;
esac
exec "$@"

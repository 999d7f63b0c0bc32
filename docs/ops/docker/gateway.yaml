# An S3 gateway for a vault in a network. docs/guides/install.md has the steps; in this folder of a clone:
#
#   export HOLDFAST_S3_KEYS_FILE=~/s3-keys.toml
#   docker compose -f gateway.yaml run --rm -T gateway vault join --phrase-file - --rights gateway --device s3 < ~/kit.txt
#   docker compose -f gateway.yaml up -d
name: holdfast-gateway

services:
  gateway:
    build:
      context: ../../..
      dockerfile: docs/ops/docker/Dockerfile
    command: [serve, s3, --listen, ":9000", --plain-http, --metrics-listen, ":9002"]
    environment:
      HOLDFAST_S3_KEYS: /run/secrets/s3_keys
    secrets: [s3_keys]
    # Both ports speak plain HTTP. Put a proxy with TLS in front before you open them to other machines.
    ports: ["127.0.0.1:9000:9000", "127.0.0.1:9002:9002"]
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9002/readyz"]
      start_period: 1m
    volumes:
      - data:/data
    init: true
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

secrets:
  s3_keys:
    file: ${HOLDFAST_S3_KEYS_FILE:?name the file of access keys, outside the clone}

volumes:
  data:
